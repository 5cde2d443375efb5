// Which time counts for a bake, on real servers.

#include "tests/control_plane/controller/runs_fixture.h"

namespace plane {
namespace {

TEST_P(RunsTest, ARolloutThatComesBackBakesAndProposesAfresh) {
  Write("policy/a.yaml", CanaryRollout("r", ", bake: 2h"));
  Edit("  guardrails: [", "  # [");
  TickAt(0);
  TickAt(3);
  ASSERT_EQ(Events().Count(), 1);
  Edit("status: active", "status: aborted");
  TickAt(4);
  Edit("status: aborted", "status: active");
  TickAt(5);
  EXPECT_EQ(Bake(), "pending");
  Edit("large-2", "large-3");
  TickAt(8);
  ASSERT_EQ(Bake(), "pending");
  TickAt(11);
  EXPECT_EQ(Events().At("/1/verdict"), "advance");
}

TEST_P(RunsTest, ABakeWaitsWhileTheTreatmentIsKilledOrHasNotReachedItsRing) {
  Write("policy/a.yaml", CanaryRollout("r", ", bake: 4h"));
  TickAt(0);
  TickAt(2);
  a().Post("/api/v1/experiments/r-exp/kill", R"({"reason":"slow"})");
  TickAt(10);
  Unkill("r-exp");
  TickAt(11);
  TickAt(12);
  EXPECT_EQ(Bake(), "pending");
  TickAt(14);
  EXPECT_EQ(Bake(), "pass");

  Edit("strategy: canary, percent: 10", "strategy: progressive, ring: ga");
  Edit("{alias: large}", "{release: \"sha256:" + std::string(64, 'a') + "\"}");
  TickAt(15);
  TickAt(20);
  EXPECT_EQ(Bake(), "pending");
}

TEST_P(RunsTest, AnImportedStepKeepsItsBakeAndItsRowsUntilItsTreatmentChanges) {
  api::rollouts::State state{"r"};
  state.Append({"2025-10-22T09:00:00Z", "enter", 0, "first"});
  Write("old/rollouts/r.json", state.Encode());
  Must(support::RunProcess({{support::Program("halo-server"), "import", "--from-data-dir",
                             PathOf("old"), "--data-dir", store->data_dir()}},
                           engine::Deadline::After(std::chrono::minutes(1))));
  Write("policy/a.yaml", CanaryRollout("r", ", bake: 14d"));
  MakeBetter("r-exp");
  RunTick();
  EXPECT_EQ(Events().At("/0/verdict"), "advance");
  StopA();
  MakeWorse("r-exp");
  Edit("large-2", "large-3");
  const std::vector<std::string> status = {"rollout", "status", "r", "--data-dir",
                                           store->data_dir()};
  EXPECT_THAT(Printed(status), HasSubstr("there are no samples yet"));
  EXPECT_EQ(RunOnce().exit.code, 0);
  EXPECT_EQ(Events().Count(), 1);
  EXPECT_THAT(Printed(status), testing::AllOf(HasSubstr("there are no samples yet"),
                                              HasSubstr("pending  needs 14d")));
}

}  // namespace
}  // namespace plane
