#include "engine/postgres/journal/notifier.h"

#include <atomic>
#include <string>
#include <vector>

#include <gmock/gmock.h>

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
        [&](const WakeUp&) {
          ++sent;
          return absl::OkStatus();
        },
        std::chrono::hours(1));
    notifier.Request({});
    ASSERT_TRUE(CountReaches(sent, 1));
    notifier.Request({});
    notifier.Request({});
    EXPECT_FALSE(CountReaches(sent, 2, std::chrono::milliseconds(100)));
  }
  EXPECT_EQ(sent, 2) << "the last commit is announced before the process ends";
}

TEST(NotifierTest, ACommitDuringASendGetsAnotherOne) {
  std::atomic<int> sent = 0;
  Notifier notifier([&](const WakeUp&) {
    if (++sent == 1) {
      notifier.Request({});
    }
    return absl::OkStatus();
  });
  notifier.Request({});
  EXPECT_TRUE(CountReaches(sent, 2));
}

TEST(NotifierTest, RepeatsAFailedSend) {
  std::atomic<int> tried = 0;
  {
    Notifier notifier([&](const WakeUp&) {
      return ++tried == 1 ? absl::UnavailableError("away") : absl::OkStatus();
    });
    notifier.Request({});
    EXPECT_TRUE(CountReaches(tried, 2));
  }
  EXPECT_EQ(tried, 2);
}

// Returns what a notifier sends for the steps, at the latest when it ends. No interval ever passes.
std::vector<std::string> SentFor(const std::function<void(Notifier&)>& steps) {
  std::vector<std::string> sent;
  {
    const auto note = [&sent](const WakeUp& news) {
      sent.push_back(news.origin.id + " " + std::to_string(Raw(news.tx)));
      return absl::OkStatus();
    };
    Notifier notifier(note, std::chrono::hours(1));
    steps(notifier);
  }
  return sent;
}

TEST(NotifierTest, ACommitThatAnotherNotificationNamesNeedsNone) {
  const auto steps = [](Notifier& notifier) {
    notifier.Hear(ParseWakeUp("ours 5"));
    notifier.Request(ParseWakeUp("ours 4"));
    notifier.Request(ParseWakeUp("ours 6"));
    notifier.Hear(ParseWakeUp("ours 6"));
  };
  EXPECT_THAT(SentFor(steps), testing::IsEmpty());
}

TEST(NotifierTest, NeitherAnEarlierNumberNorThatOfAnotherHistoryCoversACommit) {
  const auto steps = [](Notifier& notifier) {
    notifier.Request(ParseWakeUp("ours 6"), /*gap=*/Duration::zero());
    notifier.Request(ParseWakeUp("ours 8"), /*gap=*/Duration::zero());
    for (const char* heard : {"ours 7", "theirs 9", "", "ours 9x", "ours"}) {
      notifier.Hear(ParseWakeUp(heard));
    }
  };
  EXPECT_THAT(SentFor(steps), testing::ElementsAre("ours 8"));
}

TEST(NotifierTest, ACommitWithAnUnknownOutcomeIsAlwaysAnnounced) {
  const auto steps = [](Notifier& notifier) {
    notifier.Request({}, /*gap=*/Duration::zero());
    notifier.Hear(ParseWakeUp("ours 9"));
  };
  EXPECT_THAT(SentFor(steps), testing::ElementsAre(" 0"));
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
