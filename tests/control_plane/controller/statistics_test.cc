// Tests the statistics and the order of the verdict's rules, in process.

#include "api/policy/evidence/statistics.h"

#include "api/policy/evidence/evaluate.h"
#include "tests/control_plane/controller/clickhouse.h"
#include "tests/control_plane/plane.h"

namespace plane {
namespace {

namespace evidence = api::evidence;

TEST(StatisticsTest, BothMethodsGiveAnInterval) {
  const evidence::Arms arms{{1, 2, 3, 4}, {3, 4, 5, 6}};
  const evidence::Estimate fixed = evidence::WelchTest(arms, 0.05).estimate.value();
  // Student's t with 6 degrees of freedom has this critical value.
  EXPECT_NEAR(fixed.upper, 2 + 2.446911851145 * std::sqrt(5.0 / 6), 1e-9);
  EXPECT_EQ(fixed.control_mean, 2.5);
  for (const auto test : {evidence::WelchTest, evidence::SequentialTest}) {
    // An interval touches 0 when alpha is the p-value.
    EXPECT_NEAR(test(arms, test(arms, 0.05).p_value).estimate.value().lower, 0, 1e-9);
    EXPECT_EQ(test({{1, 2}, {1, 2}}, 0.05).p_value, 1);
  }
}

TEST(StatisticsTest, ConstantArmsHaveNoVariance) {
  for (const auto test : {evidence::WelchTest, evidence::SequentialTest}) {
    EXPECT_LT(test({Repeated({0}, 200), Repeated({1}, 200)}, 0.05).p_value, 1e-9);
    EXPECT_GT(test({{0, 0}, {1, 1}}, 0.05).p_value, 0.05);
    EXPECT_EQ(test({Repeated({0.1}, 30'000), {0.1, 0.1}}, 0.05).p_value, 1);
  }
  const auto status = [](double control, double treatment, int units) {
    const evidence::Arms arms{Repeated({control}, units), Repeated({treatment}, units)};
    return evidence::GuardrailTest(arms, false, 0.05, 0.05).status;
  };
  for (const auto& [control, treatment] : {std::pair(0.0, 1.0), {0.1, 0.2}, {-2, -1}}) {
    EXPECT_EQ(status(control, treatment, 2), "inconclusive") << control;
    EXPECT_EQ(status(control, treatment, 200), "fail") << control;
  }
  for (const auto& [control, treatment] : {std::pair(1.0, 0.0), {1, 1}, {0, -1}}) {
    EXPECT_EQ(status(control, treatment, 2), "inconclusive") << treatment;
    EXPECT_EQ(status(control, treatment, 200), "pass") << treatment;
  }
  EXPECT_EQ(evidence::GuardrailTest({{0, 0}, {1}}, false, 0.05, 0.05).status, "inconclusive");
}

TEST(StatisticsTest, AnArmWithoutErrorsPassesOnlyWithEnoughUnits) {
  const auto status = [](int times) {
    const evidence::Arms arms{Repeated({0, 0, 0, 1}, times), Repeated({0}, 4 * times)};
    return evidence::GuardrailTest(arms, false, 0.05, 0.05).status;
  };
  EXPECT_EQ(status(2), "inconclusive");
  EXPECT_EQ(status(50), "pass");
}

TEST(StatisticsTest, ALargeRegressionFailsAlthoughTheControlHasFewErrors) {
  evidence::Arms arms{Repeated({0}, 199), Repeated({1}, 200)};
  arms.control.push_back(1);
  const evidence::GuardrailResult result = evidence::GuardrailTest(arms, false, 0.05, 0.05);
  EXPECT_EQ(result.status, "fail");
  EXPECT_NEAR(result.regression, 199, 1e-9);
  EXPECT_TRUE(result.lower > 10 && result.lower < 100) << result.lower;
}

TEST(StatisticsTest, HugeAndTinySamplesGiveTheSameResults) {
  for (const double unit : {1e-300, 1e306}) {
    const evidence::Arms arms{{unit, 2 * unit, 3 * unit, 4 * unit},
                              {3 * unit, 4 * unit, 5 * unit, 6 * unit}};
    EXPECT_NEAR(evidence::SequentialTest(arms, 0.05).p_value, 0.814248247286, 1e-11);
    EXPECT_NEAR(evidence::WelchTest(arms, 0.05).p_value, 0.070987654321, 1e-11);
    const evidence::Arms worse{Repeated({90 * unit, 110 * unit}, 100),
                               Repeated({108 * unit, 132 * unit}, 100)};
    EXPECT_NEAR(evidence::GuardrailTest(worse, false, 0.05, 0.025).lower, 0.160321508842, 1e-11);
  }
}

class VerdictRulesTest : public testing::Test {
 protected:
  // Returns the verdict and its source, or the error.
  std::string Judge() {
    const auto result = evidence::Evaluate(plan, data, now);
    if (!result.ok()) {
      return result.status().ToString();
    }
    report = Must(evidence::Report::Decode(result->Encode()));
    EXPECT_EQ(report.Encode(), result->Encode());
    return report.verdict + " " + report.source;
  }

  const std::string errors = "halo.api.error_rate";
  FakeEvidence data;
  evidence::Plan plan{"e", "control", "treatment", {"cost", "decrease"}};
  engine::Timestamp now{1'800'000'000'000'000};
  evidence::Report report;
};

TEST_F(VerdictRulesTest, ThePrimaryDecidesOnceItHasEnoughSamples) {
  EXPECT_EQ(Judge(), "continue ");
  data.Set("e", "cost", "cli", EqualSamples());
  EXPECT_EQ(Judge(), "continue cli");
  data.Set("e", "cost", "cli", BetterSamples());
  plan.min_samples = 201;
  EXPECT_EQ(Judge(), "continue ");
  EXPECT_TRUE(report.effect == 0 && report.primary.value().effect == -20);
  plan.min_samples = 200;
  EXPECT_EQ(Judge(), "promote cli");
  plan.primary.direction = "increase";
  EXPECT_EQ(Judge(), "rollback cli");
  EXPECT_TRUE(report.IsPrimaryWorse());
  for (const char* unknown : {"Increase", ""}) {
    plan.primary.direction = unknown;
    EXPECT_THAT(Judge(), HasSubstr("must be increase or decrease"));
  }
  plan.method = "bayes";
  EXPECT_THAT(Judge(), HasSubstr("must be msprt or fixed"));
}

TEST_F(VerdictRulesTest, AGuardrailNeedsItsOwnSamplesAndTheFirstFailureDecides) {
  plan.guardrails = {{errors, "decrease", 0.05}, {"later", "decrease"}};
  data.Set("e", errors, "gateway", WorseSamples());
  plan.min_samples = 201;
  EXPECT_EQ(Judge(), "continue ");
  EXPECT_EQ(std::ssize(report.guardrails), 2);
  plan.min_samples = 200;
  EXPECT_EQ(Judge(), "rollback gateway");
  EXPECT_EQ(std::ssize(report.guardrails), 1);
  EXPECT_FALSE(report.IsPrimaryWorse());
}

TEST_F(VerdictRulesTest, APromotionWaitsForAllGuardrails) {
  plan.guardrails = {{errors, "decrease", 0.05}};
  data.Set("e", "cost", "cli", BetterSamples());
  EXPECT_EQ(Judge(), "continue cli");
  data.Set("e", errors, "gateway", EqualSamples());
  EXPECT_EQ(Judge(), "promote cli");
}

TEST_F(VerdictRulesTest, KC3TheCliIsAskedOnlyIfTheGatewayHasNoSample) {
  plan.primary.metric = errors;
  data.Set("e", errors, "cli", WorseSamples());
  EXPECT_EQ(Judge(), "rollback cli");
  data.Set("e", errors, "gateway", {{"control", {1}}});
  EXPECT_EQ(Judge(), "continue ");
  const std::vector<std::string> asked = {"gateway " + errors, "cli " + errors,
                                          "gateway " + errors};
  EXPECT_EQ(data.Asked("e"), asked);
}

TEST_F(VerdictRulesTest, KC9EvalEvidenceRollsBackButNeverPromotes) {
  plan.primary.metric = "halo.eval.agent.invalid_call_rate";
  data.Set("e", plan.primary.metric, "cli", WorseSamples());
  EXPECT_EQ(Judge(), "continue ");
  data.Set("e", plan.primary.metric, "eval", BetterSamples());
  EXPECT_EQ(Judge(), "continue eval");
  data.Set("e", plan.primary.metric, "eval", WorseSamples());
  EXPECT_EQ(Judge(), "rollback eval");
}

TEST_F(VerdictRulesTest, KC14ExpiryComesAfterGuardrailsAndBeforeThePrimary) {
  plan.expiry = evidence::Expiry{1, 50};
  data.Set("e", "cost", "cli", BetterSamples());
  EXPECT_EQ(Judge(), "promote cli");
  data.SetWindow("e", {now, 49.99});
  now.micros += 86'400'000'000;
  EXPECT_EQ(Judge(), "promote cli");
  ++now.micros;
  EXPECT_EQ(Judge(), "expired ");
  data.SetWindow("e", {now, 50});
  EXPECT_EQ(Judge(), "expired ");
  plan.guardrails = {{"cost", "increase"}};
  EXPECT_EQ(Judge(), "rollback cli");
}

TEST_F(VerdictRulesTest, ExtremeSamplesAlwaysGiveAValidReport) {
  const std::vector<double> arms[] = {
      {0, 0}, {0, 5e-324}, {1, 2}, {1e308, 1.7e308}, {-1e308, -1.7e308}, {1e308, -1e308, 5e-324}};
  plan.guardrails = {{"cost", "decrease", 5e-324}, {"cost", "increase", 1e308}};
  for (const char* method : {"msprt", "fixed"}) {
    plan.method = method;
    for (const auto& control : arms) {
      for (const auto& treatment : arms) {
        data.Set("e", "cost", "cli", {{"control", control}, {"treatment", treatment}});
        EXPECT_THAT(Judge(), HasSubstr(control == treatment ? "continue" : " cli"));
      }
    }
  }
}

TEST_F(VerdictRulesTest, AStepHasItsOwnGuardrailsAndSamplesAndNeverExpires) {
  api::policy::Experiment experiment;
  experiment.variants = {{"new", 1, "", false}, {"old", 1, "", true}};
  experiment.json = *api::ParseJson(R"({"stopping": {"minSamples": 9, "maxDays": 1}, "metrics":
    {"guardrails": [{"metric": "a"}, {"metric": "halo.eval.judge.score"}, {"metric": "b"}]}})")
                         .value;
  api::JsonValue step = *api::ParseJson(R"({"minSamples": 3, "gates": {"guardrails": [
    {"metric": "c"}, {"metric": "a", "maxRegression": 1}, {"metric": "halo.eval.agent.fidelity"}
    ]}})")
                             .value;
  plan = Must(evidence::PlanOfStep(experiment, step));
  EXPECT_TRUE(plan.control == "old" && plan.min_samples == 3 && !plan.expiry);
  ASSERT_EQ(std::ssize(plan.guardrails), 3);
  EXPECT_EQ(plan.guardrails[0].max_regression, 1);
  EXPECT_EQ(plan.guardrails[2].metric, "c");
  step.get_object()["strategy"] = "dark-launch";
  EXPECT_EQ(std::ssize(Must(evidence::PlanOfStep(experiment, step)).guardrails), 5);
}

TEST_F(VerdictRulesTest, KC10OnlyAControlAndOneOtherVariantAreCompared) {
  api::policy::Experiment experiment;
  experiment.variants = {{"a", 1, "", true}, {"b", 1, "", false}, {"c", 1, "", false}};
  EXPECT_FALSE(evidence::PlanOf(experiment).ok());
  experiment.variants.pop_back();
  EXPECT_TRUE(evidence::PlanOf(experiment).ok());
  experiment.variants[0].control = false;
  EXPECT_FALSE(evidence::PlanOf(experiment).ok());
}

}  // namespace
}  // namespace plane
