// `halo rollout list`, `plan` and `simulate`.

#include "tests/control_plane/commands/rollouts.h"

namespace plane {
namespace {

TEST_P(RolloutCommandTest, ListAndPlanShowTheSteps) {
  EXPECT_EQ(Halo("rollout list"), "0 no rollouts\n");
  EXPECT_EQ(Halo("rollout plan r"), "1 error: the policy has no rollout r\n");
  WriteRollout(kTrafficRollout, "some");
  EXPECT_THAT(Halo("rollout list"), Prints({"r traffic active some opus-canary\n"}));
  EXPECT_THAT(Halo("rollout plan r"), Prints({"T+12h some (live): 25% of", "T+1d12h most: "}));
  WriteRollout(kTrafficRollout, "lost");
  EXPECT_EQ(Halo("rollout advance r --reason x"), "1 error: rollout r has no step lost\n");
}

TEST_P(RolloutCommandTest, ASimulationSaysWhatItAssumes) {
  WriteRollout(kTrafficRollout, "most");
  EXPECT_THAT(Halo("rollout simulate r --approve-after 1h"),
              Prints({"T+0 Advance rollout r to step dark", "treatment.weight = 25\n",
                      "assumed to pass: bake, samples, guardrail:latency, scorecard, approval",
                      "completed at T+1d13h"}));
  EXPECT_EQ(Json("rollout simulate r --scenario regression").At("/outcome"), "paused");
  EXPECT_EQ(Json("rollout simulate r --breach-step most").At("/events/3/action"), "rollback");
  EXPECT_EQ(Halo("rollout simulate r --breach-step 3"), "1 error: rollout r has no step 3\n");
  Write("policy/card.json", kPoorScorecard);
  EXPECT_THAT(Halo("rollout simulate r"), Prints({"gate scorecard failed", "aborted at T+12h"}));
}

}  // namespace
}  // namespace plane
