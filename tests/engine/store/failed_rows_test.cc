#include "engine/store/jobs/failed_rows.h"

#include <gmock/gmock.h>

namespace engine::inline libhalo {
namespace {

TEST(FailedRowsTest, RowsThatFailAgainAndAgainTakeTurnsWithFirstRetries) {
  FailedRows failed;
  const auto fail = [&](const char* key) {
    failed.Note({"1", key}, absl::InternalError("no"), {.longest_pause = {}});
  };
  const auto ready = [&](std::size_t limit) {
    std::string keys;
    for (const DueRow& row : failed.Ready(limit)) {
      keys += row.key;
    }
    return keys;
  };
  for (const char* key : {"a", "b", "c", "d", "a", "b", "c", "d", "x", "y"}) {
    fail(key);
  }
  EXPECT_EQ(ready(3), "xay");
  EXPECT_EQ(ready(10), "xaybcd");
  fail("x");
  failed.Forget({"1", "a"});
  EXPECT_EQ(ready(10), "ybcdx");
}

}  // namespace
}  // namespace engine::inline libhalo
