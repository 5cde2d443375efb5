#include "engine/heartbeat/roster.h"

#include <gmock/gmock.h>

#include "engine/leader/elector.h"

namespace engine::inline libhalo {
namespace {

TEST(RosterTest, ALiveReplicaTellsTheLeasesOfItsValidTerms) {
  const auto term = [](const std::string& lease, Duration left) {
    return std::make_shared<Term>(Fence{lease, "holder", 1}, SystemClock().SinceBoot() + left,
                                  SystemClock());
  };
  const std::string long_name(128, 'x');
  const auto terms = {term(long_name, std::chrono::hours(1)), term("ended", Duration::zero()),
                      term("controller", std::chrono::hours(1))};
  const std::vector<FoldedStream> streams = {{StreamId{3}, Position{7}, 1, 99}};
  Replica told{"new", {10'000'000}, streams};
  Roster roster;
  for (const auto& each : terms) {
    roster.AddTerm(each);
  }
  roster.SetHost("höst-1");
  roster.Describe(told);

  Roster::Heard heard{.pulse = {{}, {13'000'000}, {told, {"old", {13'000'000}, streams}}},
                      .self = "old",
                      .patience = std::chrono::seconds(3)};
  const std::vector<Roster::Member> members = heard.Members();
  EXPECT_EQ(members[0].host, "höst-1");
  EXPECT_THAT(members[0].leases, testing::ElementsAre("controller", long_name));
  EXPECT_EQ(members[0].replica.streams, streams);
  EXPECT_TRUE(members[0].is_live && !members[0].is_self && members[1].is_self);
  EXPECT_EQ(members[1].host, "");

  ++heard.pulse.now.micros;
  EXPECT_FALSE(heard.Members()[0].is_live);
  EXPECT_THAT(heard.Members()[0].leases, testing::IsEmpty());
}

}  // namespace
}  // namespace engine::inline libhalo
