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

TEST_P(RolloutCommandTest, AGateThatHaloCannotJudgeHoldsTheStep) {
  const auto decide = [this](const std::string& gates) {
    const std::string steps =
        "steps: [{name: a, strategy: progressive, ring: ga, gates: {" + gates + "}}]";
    WriteRollout(steps.c_str(), "a");
    return Json("rollout status r");
  };
  const std::string card = "scorecard: {file: card.json, variant: new";
  Write("policy/card.json", R"({"variants":[{"name":"new","pass1":1}]})");
  EXPECT_EQ(decide(card + "}").At("/decision/action"), "complete");
  for (const char* more :
       {", nonInferiorityMargin: 0.02, nonInferiorityAlpha: 0.025}", ", nonInferiorityMargin: 0}",
        ", maxCostOfPassRatio: 1.2}", "}, minCacheReadRatio: 0.5"}) {
    const Answer status = decide(card + more);
    EXPECT_EQ(status.At("/decision/action"), "hold") << more;
    EXPECT_EQ(status.At("/decision/gates/1/status"), "unknown") << more;
  }
  Write("policy/card.json", R"({"variants":[{"name":"new","pass1":1}],
      "comparisons":[{"variant":"new","delta":-0.01}]})");
  EXPECT_EQ(decide(card + "}").At("/decision/action"), "hold");
  EXPECT_THAT(Halo("policy check"), testing::HasSubstr("write the drop that you accept"));
  EXPECT_EQ(decide(card + ", maxRegression: 0.02}").At("/decision/action"), "complete");
  // With a margin, the evaluation's decision on the pass rate does not count.
  Write("policy/card.json", R"({"variants":[{"name":"new","pass1":1}],"comparisons":[
      {"variant":"new","gate":{"verdict":"block","verdictExPassRate":"ship"}}]})");
  EXPECT_EQ(decide(card + "}").At("/decision/action"), "rollback");
  EXPECT_EQ(decide(card + ", nonInferiorityMargin: 0.02}").At("/decision/action"), "hold");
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
      {good + R"({"variant":"new","delta":0,"gate":{"verdict":"ship"}}]})", "pass"},
      {good + R"({"variant":"new","delta":0,"gate":{"verdict":"hold"}}]})", "pending"},
      {good + R"({"variant":"new","delta":0,"gate":{"verdict":"block"}}]})", "fail"},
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
