#include "engine/postgres/journal/read_ahead.h"

#include <numeric>
#include <vector>

#include <gtest/gtest.h>

#include "engine/base/status_macros.h"

namespace engine::postgres::inline libhalo {
namespace {

// Hands over pages whose clocks count from 0, and then fails.
absl::Status ReadPages(int count, int& read, const NewsSink& sink) {
  for (News page; read < count; ++read) {
    page.clock = Timestamp{read};
    RETURN_IF_ERROR(sink(page));
  }
  return absl::UnavailableError("the connection broke");
}

TEST(ReadAheadTest, EveryPageArrivesInOrderBeforeTheReadersError) {
  int read = 0;
  std::vector<std::int64_t> taken;
  const absl::Status status =
      ReadAhead([&](const NewsSink& sink) { return ReadPages(100, read, sink); },
                [&](const News& page) {
                  taken.push_back(page.clock->micros);
                  return absl::OkStatus();
                });
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  std::vector<std::int64_t> all(100);
  std::iota(all.begin(), all.end(), 0);
  EXPECT_EQ(taken, all);
}

TEST(ReadAheadTest, AnErrorOfTheSinkStopsTheReader) {
  int read = 0;
  const absl::Status status =
      ReadAhead([&](const NewsSink& sink) { return ReadPages(100, read, sink); },
                [](const News&) { return absl::DataLossError("damaged"); });
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_LE(read, 2);
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
