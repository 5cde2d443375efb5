#include "engine/store/peers.h"

#include <gtest/gtest.h>

namespace engine::inline libhalo {
namespace {

using std::chrono::seconds;

// It plays heartbeats that end now, one each second.
class PeersTest : public testing::Test {
 protected:
  void Hear(int count) {
    for (int i = 0; i < count; ++i) {
      pulse.now = pulse.now + seconds(1);
      pulse.replicas.front().at = pulse.now;
      roster.SetHeard({pulse, "self", at += seconds(1), seconds(3)});
    }
  }
  void Add(const std::string& name, std::vector<std::string> words) {
    pulse.replicas.push_back(
        {.name = name, .at = pulse.now, .streams = {}, .declarations = std::move(words)});
  }
  bool HasEnded(Duration noticed_ago = seconds(60)) const {
    const std::optional<Peers> peers = Peers::Of(roster);
    return peers && peers->HasEnded("job=mail", at - noticed_ago);
  }

  Roster roster;
  Duration at = SystemClock().SinceBoot() + seconds(1000);
  Pulse pulse = {.life = {}, .now = {}, .replicas = {{"self", {}, {}, "", "", {}, {"build=a"}}}};
};

TEST_F(PeersTest, AWordEndsTwentySecondsAfterItWasLastSaid) {
  Hear(30);
  Add("other", {"job=mail"});
  Hear(19);
  EXPECT_FALSE(HasEnded());
  Hear(1);
  EXPECT_TRUE(HasEnded());
}

TEST_F(PeersTest, AProcessThatSaysNothingDeclaresEverythingUnlessItIsACommand) {
  Hear(30);
  Add("command.a", {});
  Hear(1);
  EXPECT_TRUE(HasEnded());
  Add("other", {});
  Hear(1);
  EXPECT_FALSE(HasEnded());
}

TEST_F(PeersTest, WhoeverHasJustAddedSomethingGetsTimeForAHeartbeat) {
  Hear(30);
  EXPECT_FALSE(HasEnded(seconds(2)));
  EXPECT_TRUE(HasEnded(seconds(3)));
}

TEST_F(PeersTest, SilenceCountsAgainAfterAnOutageAFailoverOrAJumpOfTheClock) {
  const std::vector<std::function<void()>> breaks = {
      [this] { at += seconds(10); }, [this] { ++pulse.life.epoch; },
      [this] { pulse.now = pulse.now + seconds(30); }};
  Hear(21);
  for (const auto& make_break : breaks) {
    ASSERT_TRUE(HasEnded());
    make_break();
    Hear(20);
    EXPECT_FALSE(HasEnded());
    Hear(1);
  }
}

TEST_F(PeersTest, OnlyARunningProcessThatHasTheJobCountsAsAnotherBuild) {
  const auto has_other = [this] {
    Hear(1);
    const std::optional<Peers> peers = Peers::Of(roster);
    return peers && peers->IsSaidByAnotherBuild("job=mail");
  };
  Add("same", {"build=a", "job=mail"});
  Add("tool", {"build=b"});
  EXPECT_FALSE(has_other());
  Add("newer", {"build=b", "job=mail"});
  EXPECT_TRUE(has_other());
  Hear(3);
  EXPECT_FALSE(has_other());
}

}  // namespace
}  // namespace engine::inline libhalo
