// Sends known samples through ClickHouse, a controller and its store to the route.

#include "api/policy/evidence/report.h"
#include "tests/control_plane/controller/site.h"
#include "tests/control_plane/policy/helpers.h"

namespace plane {
namespace {

struct KnownResult {
  std::string name;
  api::evidence::Arms arms;
  std::string rules;
  std::vector<double> figures;  // These are effect and p-value, or regression and its bounds.
  std::string status = {};      // It is empty for a test of the primary metric.
};

std::vector<KnownResult> KnownResults() {
  const auto guardrail = [](const std::string& fields, const std::string& more = "") {
    return "metrics: {primary: {metric: none, direction: decrease}, guardrails: [{<<: {metric: m, "
           "direction: decrease}, " +
           fields + "}" + more + "]}";
  };
  const std::string msprt = "metrics: {primary: {metric: m, direction: increase}}";
  const std::string fixed = msprt + "\nstopping: {method: fixed}";
  const std::string alone = guardrail("maxRegression: 0.05");
  const std::string one_of_two =
      guardrail("maxRegression: 0.05", ", {metric: none, direction: decrease}");
  const std::string rising = guardrail("maxRegression: 0.05, direction: increase");
  const api::evidence::Arms few{{1, 2, 3, 4}, {3, 4, 5, 6}};
  const api::evidence::Arms rates{Repeated({0, 1}, 50), Repeated({0, 1, 1, 1}, 25)};
  const api::evidence::Arms worse{Repeated({90, 110}, 100), Repeated({108, 132}, 100)};
  const api::evidence::Arms close{Repeated({90, 110}, 100), Repeated({91, 111}, 100)};
  const api::evidence::Arms early{Repeated({90, 110}, 5), Repeated({91, 111}, 5)};
  const api::evidence::Arms lower{Repeated({0.7, 0.9}, 100), Repeated({0.5, 0.7}, 100)};
  const api::evidence::Arms from_zero{Repeated({0}, 100), Repeated({0, 0, 0, 1}, 25)};
  const api::evidence::Arms zeros{Repeated({0}, 10), Repeated({0}, 10)};
  return {{"s1", few, msprt, {2, 0.814248247286}},
          {"s2", rates, msprt, {0.25, 0.0143666896803}},
          {"s3", few, fixed, {2, 0.070987654321}},
          {"s4", rates, fixed, {0.25, 0.000224233416937}},
          {"g1", worse, one_of_two, {0.2, 0.160321508842, 0.239678491158}, "fail"},
          {"g2", close, one_of_two, {0.01, -0.0234960998026, 0.0434960998026}, "pass"},
          {"g3", early, one_of_two, {0.01, -0.176053570963, 0.196053570963}, "inconclusive"},
          {"g4", lower, rising, {0.25, 0.21586404248, 0.28413595752}, "fail"},
          {"g5", from_zero, alone, {0.25, 0.110716266086, 0.389283733914}, "fail"},
          {"g6", zeros, alone, {0, 0, 0}, "pass"},
          {"g6-strict", zeros, guardrail("maxRegression: 0"), {0, 0, 0}, "inconclusive"}};
}

void ExpectKnownResult(const KnownResult& known, const api::JsonValue& row) {
  const auto report = Must(api::evidence::Report::Decode(api::CanonicalJson(row)));
  std::vector<double> figures = {report.effect, report.p_value};
  if (!known.status.empty()) {
    const api::evidence::GuardrailResult& result = report.guardrails.at(0).result;
    EXPECT_EQ(result.status, known.status) << known.name;
    figures = {result.regression, result.lower, result.upper};
  }
  for (std::size_t i = 0; i < figures.size(); ++i) {
    EXPECT_NEAR(figures[i], known.figures[i], 1e-9 * std::abs(known.figures[i])) << known.name;
  }
}

class KnownResultsTest : public Site {};
ON_BOTH_STORES(KnownResultsTest);

TEST_P(KnownResultsTest, KC2KC4TheRouteShowsThemUnlessTheFileHasANewerVerdict) {
  const std::vector<KnownResult> results = KnownResults();
  std::string documents;
  for (const auto& [name, arms, rules, figures, status] : results) {
    documents +=
        Document("Experiment", name,
                 "type: ab\naxis: traffic\nstatus: running\nrings: [ga]\n"
                 "variants: [{name: t, weight: 1}, {name: c, weight: 1, control: true}]\n" +
                     rules);
    clickhouse.Set(name, "m", "cli", {{"c", arms.control}, {"t", arms.treatment}});
  }
  Write("policy/known.yaml", documents);
  flags["verdicts-file"] = PathOf("verdicts.json");
  flags["clickhouse-database"] = "fleet";
  flags["clickhouse-user"] = "reader";
  flags["clickhouse-password-file"] = Write("password", "hunter2\n");
  ASSERT_EQ(RunTick(), 0);
  const api::RequestPtr query = clickhouse.requests().at(0);
  EXPECT_TRUE(query->Query("database") == "fleet");
  EXPECT_TRUE(query->Header("X-ClickHouse-User") == "reader");
  EXPECT_TRUE(query->Header("X-ClickHouse-Key") == "hunter2");
  Write("verdicts.json", R"([
    {"experiment": "s1", "verdict": "expired", "evaluatedAt": "2001-01-01T00:00:00Z"},
    {"experiment": "opus-canary", "verdict": "expired", "evaluatedAt": "2201-01-01T00:00:00Z"}])");
  const Answer listed = a().Get("/api/v1/experiments");
  for (std::size_t i = 0; i < results.size(); ++i) {
    ExpectKnownResult(results[i], listed.json.at(i).at("verdict"));
  }
  EXPECT_EQ(a().Get("/api/v1/experiments/opus-canary").At("/verdict/verdict"), "expired");
}

}  // namespace
}  // namespace plane
