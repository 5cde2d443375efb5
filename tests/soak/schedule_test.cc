#include "tests/soak/schedule.h"

#include <set>

#include <gmock/gmock.h>

namespace soak {
namespace {

Schedule ScheduleOf(std::uint64_t seed) {
  return {seed, {"a", "b", "c"}, std::chrono::seconds(8), true};
}

std::string StepsOf(std::uint64_t seed, int count) {
  Schedule schedule = ScheduleOf(seed);
  std::string steps;
  for (int i = 0; i < count; ++i) {
    steps += schedule.Next().Text() + "\n";
  }
  return steps;
}

TEST(SoakScheduleTest, ASeedRepeatsItsSchedule) {
  EXPECT_EQ(StepsOf(1, 100), StepsOf(1, 100));
  EXPECT_NE(StepsOf(1, 100), StepsOf(2, 100));
  // A seed from a bug report must mean the same on another machine.
  EXPECT_EQ(StepsOf(1, 1), "step 1: c, replica 0, variant 930, 6640 ms\n");
}

TEST(SoakScheduleTest, EachRoundHasEveryFault) {
  Schedule schedule = ScheduleOf(support::SeededRandom().seed());
  for (int round = 0; round < 10; ++round) {
    EXPECT_THAT((std::vector{schedule.Next().fault, schedule.Next().fault, schedule.Next().fault}),
                testing::UnorderedElementsAre("a", "b", "c"));
  }
}

TEST(SoakScheduleTest, LossesHaveEverySetOfWitnessesEarlyAndLate) {
  Schedule schedule = ScheduleOf(1);
  std::set<std::pair<std::set<int>, bool>> found;
  for (int i = 0; i < 200; ++i) {
    const LossPlan plan(schedule.Next());
    ASSERT_EQ(plan.witnesses.size() + plan.others.size(), kReplicas);
    found.insert({{plan.witnesses.begin(), plan.witnesses.end()}, plan.witnesses_come_late});
  }
  // Three replicas have seven sets. When all are witnesses, nobody is there to come before them.
  EXPECT_EQ(found.size(), 13);
}

}  // namespace
}  // namespace soak
