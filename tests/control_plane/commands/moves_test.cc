// The edits of each move of a rollout.

#include "tests/control_plane/commands/rollouts.h"

namespace plane {
namespace {

TEST_P(RolloutCommandTest, ATrafficRolloutMovesTheExperimentAndThenTheAlias) {
  WriteRollout(kTrafficRollout);
  Replace("policy/policy.yaml", "running", "draft");
  Apply("advance");
  EXPECT_THAT(Shell("cat *.yaml"),
              Prints({"type: shadow\n", "sampleRate: 0.07\n", "status: running\n",
                      "status: active\n", "step: dark\n"}));
  Apply("advance");
  EXPECT_THAT(Shell("cat *.yaml"),
              Prints({"type: canary\n", "control, weight: 75,", "treatment, weight: 25,"}));
  EXPECT_EQ(Apply("pause").At("/Rollouts/0/status"), "paused");
  EXPECT_EQ(Apply("advance").At("/Rollouts/0/status"), "active");
  EXPECT_THAT(Shell("cat *.yaml"), Prints({"control, weight: 0.1,", "treatment, weight: 99.9,"}));
  const Answer done = Apply("advance");
  EXPECT_EQ(done.At("/Gateway/models/default/model"), "large-1");
  EXPECT_EQ(done.At("/Experiments/0/status"), "concluded");
  EXPECT_EQ(Halo("rollout advance r --reason x --force"), "1 error: rollout r is completed\n");
  EXPECT_THAT(Halo("rollout rollback r --reason x --dry-run"), HasSubstr("Restore the gateway's"));
}

TEST_P(RolloutCommandTest, ARollbackRestoresOnlyTheRingsThatMoved) {
  WriteRollout(kClientRollout);
  EXPECT_EQ(Apply("advance").At("/Experiments/0/status"), "paused");
  EXPECT_THAT(Apply("advance").At("/Rings/1/release"), StartsWith("sha256:b"));
  EXPECT_EQ(Json("exp start opus-canary").At("/status"), "running");
  const Answer undone = Apply("abort");
  EXPECT_THAT(undone.At("/Rings/0/release"), StartsWith("sha256:a"));
  EXPECT_THAT(undone.At("/Rings/1/release"), StartsWith("sha256:a"));
  EXPECT_EQ(undone.At("/Rings/2/release"), "<absent>");
  EXPECT_EQ(undone.At("/Experiments/0/status"), "paused");
  EXPECT_EQ(Halo("rollout pause r --reason x"), "1 error: rollout r is aborted\n");
}

TEST_P(RolloutCommandTest, ARouteWithSeveralTargetsIsLeftToAPerson) {
  WriteRollout(kTrafficRollout, "most");
  Replace("policy/policy.yaml", "{upstream: main, model: small-1}",
          "{targets: [{upstream: main, model: a}, {upstream: main, model: b}]}");
  UseForge();
  EXPECT_EQ(Json("rollout advance r --reason x").At("/prURL"), Forge::UrlOf(1));
  EXPECT_THAT(forge->Pull(1, "head"), StartsWith("halos/rollout-r-complete-"));
  EXPECT_THAT(forge->Pull(1, "body"), Prints({"before you merge", "models.default"}));
  EXPECT_EQ(forge->Changes(1),
            "-status: running\n+status: concluded\n-status: active\n+status: completed\n");
}

}  // namespace
}  // namespace plane
