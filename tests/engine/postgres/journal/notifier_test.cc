#include "engine/postgres/journal/notifier.h"

#include <atomic>

#include <gtest/gtest.h>

#include "tests/support/poll.h"

namespace engine::postgres::inline libhalo {
namespace {

bool CountReaches(const std::atomic<int>& count, int wanted,
                  Duration patience = std::chrono::seconds(20)) {
  return support::WaitFor([&] { return count >= wanted; }, Deadline::After(patience));
}

TEST(NotifierTest, SendsAtOnceAndThenOnceForAllCommitsOfAnInterval) {
  std::atomic<int> sent = 0;
  {
    Notifier notifier(
        [&] {
          ++sent;
          return absl::OkStatus();
        },
        std::chrono::hours(1));
    notifier.Request();
    ASSERT_TRUE(CountReaches(sent, 1));
    notifier.Request();
    notifier.Request();
    EXPECT_FALSE(CountReaches(sent, 2, std::chrono::milliseconds(100)));
  }
  EXPECT_EQ(sent, 2) << "the last commit is announced before the process ends";
}

TEST(NotifierTest, ACommitDuringASendGetsAnotherOne) {
  std::atomic<int> sent = 0;
  Notifier notifier([&] {
    if (++sent == 1) {
      notifier.Request();
    }
    return absl::OkStatus();
  });
  notifier.Request();
  EXPECT_TRUE(CountReaches(sent, 2));
}

TEST(NotifierTest, RepeatsAFailedSend) {
  std::atomic<int> tried = 0;
  {
    Notifier notifier(
        [&] { return ++tried == 1 ? absl::UnavailableError("away") : absl::OkStatus(); });
    notifier.Request();
    EXPECT_TRUE(CountReaches(tried, 2));
  }
  EXPECT_EQ(tried, 2);
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
