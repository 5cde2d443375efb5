// The gates that `halo rollout status` shows.

#include "tests/control_plane/commands/rollouts.h"

namespace plane {
namespace {

TEST_P(RolloutCommandTest, AGateWithoutEvidenceNeverPasses) {
  WriteRollout(kTrafficRollout, "some");
  Replace("policy/policy.yaml", "metrics: {",
          "metrics: {guardrails: [{metric: latency, direction: decrease}, "
          "{metric: cost, direction: decrease, maxRegression: 0.1}], ");
  EXPECT_THAT(Halo("rollout status r"),
              Prints({"bake unknown", "samples unknown", "guardrail:latency unknown allows 20%",
                      "guardrail:cost unknown", "scorecard pending", "approval pending"}));
  EXPECT_EQ(Json("rollout status r").Count("/decision/gates"), 6);
  WriteRollout(kTrafficRollout, "most");
  EXPECT_EQ(Json("rollout status r").At("/decision/action"), "hold");
  for (const auto& [step, action] :
       {std::pair{"one", "hold"}, {"two", "advance"}, {"three", "complete"}, {"", "none"}}) {
    WriteRollout(kClientRollout, step);
    EXPECT_EQ(Json("rollout status r").At("/decision/action"), action);
  }
}

TEST_P(RolloutCommandTest, TheScorecardComesFromThePolicyDirectory) {
  WriteRollout(kTrafficRollout, "some");
  const std::string good = R"({"variants":[{"name":"new","pass1":0.7}],"comparisons":[)";
  const std::pair<std::string, const char*> cards[] = {
      {"{", "pending"},
      {R"({"variants":[{"name":"old","pass1":1}]})", "pending"},
      {good + "]}", "pending"},
      {kPoorScorecard, "fail"},
      {good + R"({"variant":"new","delta":0,"verdict":"worse"}]})", "fail"},
      {good + R"({"variant":"new","delta":-0.01}]})", "fail"},
      {good + R"({"variant":"new","delta":"-1"}]})", "pending"},
      {"\xEF\xBB\xBF" + good + R"({"variant":"old","delta":-1},{"variant":"new","delta":0}]})",
       "pass"}};
  for (const auto& [card, status] : cards) {
    Write("policy/card.json", card);
    EXPECT_EQ(Json("rollout status r").At("/decision/gates/3/status"), status) << card;
  }
  EXPECT_THAT(Shell("mv card.json ..; ln -s ../card.json; halo rollout status r"),
              Prints({"scorecard pending card.json is outside"}));
}

}  // namespace
}  // namespace plane
