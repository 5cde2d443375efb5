// Simulates experiments whose units arrive one by one. docs/reference/performance.md has the
// printed figures.

#include <cmath>
#include <numbers>

#include <absl/strings/str_format.h>

#include "api/policy/evidence/evaluate.h"
#include "tests/control_plane/controller/clickhouse.h"
#include "tests/control_plane/plane.h"
#include "tests/support/seeded_random.h"

namespace plane {
namespace {

class SimulationTest : public testing::Test {
 protected:
  // It returns the value of one unit, which is in the treatment or not.
  using Draw = std::function<double(bool is_treated)>;

  double Uniform() { return static_cast<double>((random.NextU64() >> 11) + 1) / 0x1p53; }
  double Normal() {
    const double radius = std::sqrt(-2 * std::log(Uniform()));
    return radius * std::cos(2 * std::numbers::pi * Uniform());
  }
  Draw Errors(double control, double treatment) {
    return [=, this](bool is_treated) { return Uniform() < (is_treated ? treatment : control); };
  }

  // Returns the number of units at the first rollback, or 0. A tick comes after each of the first
  // 20 units, and then whenever there are a tenth more.
  int UnitsAtRollback(const Draw& draw, double treated_share, int max_units) {
    std::map<std::string, api::evidence::VariantSamples> metrics;
    for (int units = 0; units < max_units;) {
      const int arrivals = std::max(1, units / 10);
      int treated = 0;
      for (int i = 0; i < arrivals; ++i) {
        treated += Uniform() < treated_share ? 1 : 0;
      }
      units += arrivals;
      FakeEvidence data;
      for (const std::string& metric : drawn) {
        std::vector<double>& control = metrics[metric]["control"];
        std::vector<double>& treatment = metrics[metric]["treatment"];
        for (int i = 0; i < arrivals; ++i) {
          (i < treated ? treatment : control).push_back(draw(i < treated));
        }
        data.Set("e", metric, "cli", metrics[metric]);
      }
      if (Must(api::evidence::Evaluate(plan, data, {})).verdict == api::evidence::kRollback) {
        return units;
      }
    }
    return 0;
  }

  // The seed is fixed, so that the figures of the docs can be repeated.
  support::SeededRandom random{1};
  api::evidence::Plan plan{"e", "control", "treatment", {"primary", "decrease"}};
  std::vector<std::string> drawn;
};

// No `minSamples` and no `maxRegression` help here, and a promotion does not end the run.
TEST_F(SimulationTest, WithoutADifferenceFalseRollbacksStayWithinAlpha) {
  constexpr int kRuns = 200;
  const Draw normal = [this](bool /*is_treated*/) { return 100 + 10 * Normal(); };
  const Draw skewed = [this](bool /*is_treated*/) { return std::exp(1.5 * Normal()); };
  const std::tuple<const char*, Draw, double, const char*> cases[] = {
      {"normal, half treated", normal, 0.5, "decrease"},
      {"normal, 5% treated", normal, 0.05, "decrease"},
      {"errors of 1%, half treated", Errors(0.01, 0.01), 0.5, "decrease"},
      {"errors of 1%, 95% treated", Errors(0.01, 0.01), 0.95, "decrease"},
      {"skewed, 5% treated", skewed, 0.05, "increase"}};
  drawn = {"primary", "a", "b", "c"};
  for (const auto& [name, draw, treated_share, direction] : cases) {
    plan.primary.direction = direction;
    plan.guardrails = {{"a", direction}, {"b", direction}, {"c", direction}};
    int rollbacks = 0;
    for (int run = 0; run < kRuns; ++run) {
      rollbacks += UnitsAtRollback(draw, treated_share, 1500) > 0 ? 1 : 0;
    }
    std::cout << absl::StrFormat("%s: %d of %d rolled back\n", name, rollbacks, kRuns);
    EXPECT_LE(rollbacks, 0.05 * kRuns) << name;
  }
}

TEST_F(SimulationTest, ADoubledErrorRateIsCaught) {
  constexpr std::size_t kRuns = 50;
  drawn = {"errors"};
  plan.guardrails = {{"errors", "decrease", 0.05}};
  for (const auto& [rate, enough] : {std::pair(0.05, 1800), {0.01, 9000}}) {
    std::vector<int> needed(kRuns);
    for (int& units : needed) {
      units = UnitsAtRollback(Errors(rate, 2 * rate), 0.5, 6 * enough) / 2;
    }
    std::ranges::sort(needed);
    std::cout << absl::StrFormat("from %g: half are caught with %d units an arm, 90%% with %d\n",
                                 rate, needed[kRuns / 2], needed[kRuns * 9 / 10]);
    EXPECT_GT(needed.front(), 0) << rate;
    EXPECT_LE(needed[kRuns * 9 / 10], enough) << rate;
  }
}

}  // namespace
}  // namespace plane
