// Which rows count for a run, and who judges it, on real servers.

#include "api/common/text_file.h"
#include "tests/control_plane/clocks.h"
#include "tests/control_plane/controller/runs_fixture.h"

namespace plane {
namespace {

ON_STORES(RunsTest, "Files");

TEST_P(RunsTest, AMendedExperimentIsJudgedOnItsNewRunAlone) {
  Write("policy/a.yaml", GuardedExperiment("e"));
  MakeWorse("e");
  clickhouse.SetWindow("e", {engine::SystemClock().Now(), 50});
  RunTick();
  ASSERT_EQ(Killed(), "e ");
  Edit("running", "paused");
  RunTick();
  Unkill("e");
  Edit("large-2", "large-3");
  Edit("paused", "running");
  EXPECT_EQ(RunTick(), 0);
  ASSERT_EQ(Killed(), "");
  const Answer shown = a().Get("/api/v1/experiments/e");
  EXPECT_EQ(shown.At("/verdict/verdict"), "continue");
  EXPECT_EQ(shown.At("/verdict/since"), shown.json.at_pointer("/run/since").as_string().c_str());

  const std::string bound = R"("since":")" + shown.At("/run/since").substr(0, 19);
  EXPECT_THAT(Printed({"exp", "analyze", "e"}), HasSubstr("rollback"));
  for (const std::string& flag :
       {"--server=" + a().server->url(), "--since=" + shown.At("/run/since")}) {
    EXPECT_THAT(Printed({"exp", "analyze", "e", flag, "--output=json"}),
                testing::AllOf(HasSubstr("continue"), HasSubstr(bound)));
  }
  EXPECT_THAT(Printed({"exp", "analyze", "e", "--since=monday"}), HasSubstr("must be a time"));
  MakeWorse("e");
  RunTick();
  EXPECT_EQ(Killed(), "e ");
  StopA();
  const std::string directory = "--data-dir=" + store->data_dir();
  EXPECT_THAT(Printed({"exp", "analyze", "e", directory, "--output=json"}), HasSubstr(bound));
  Edit("large-3", "large-4");
  EXPECT_THAT(Printed({"exp", "analyze", "e", directory}), HasSubstr("has not seen this run"));
}

TEST_P(RunsTest, AnotherTreatmentBeginsARunButOtherWeightsDoNot) {
  Write("policy/a.yaml", GuardedExperiment("e"));
  Write("policy/p.yaml", "apiVersion: halos.dev/v1\nkind: Profile\nname: new\nextends: base\n");
  Edit("weight: 10,", "weight: 10, profile: new,");
  const auto samples = [this] {
    EXPECT_EQ(RunTick(), 0);
    return a().Get("/api/v1/experiments/e").At("/verdict/nControl");
  };
  clickhouse.Set("e", kSitePrimary, "cli", EqualSamples());
  EXPECT_EQ(samples(), "200");
  Edit("weight: 10,", "weight: 90,");
  EXPECT_EQ(samples(), "200");
  Edit("large-2", "large-3");
  EXPECT_EQ(samples(), "0");
  clickhouse.Set("e", kSitePrimary, "cli", EqualSamples());
  Replace("policy/p.yaml", "extends: base", "extends: base\nmodels: {allowed: [default, large]}");
  EXPECT_EQ(samples(), "0");
}

TEST_P(RunsTest, ErrorsInEveryUnitOfTheTreatmentRollItBack) {
  Write("policy/a.yaml", GuardedExperiment("primary"));
  Edit("  guardrails: [", "  # [");
  Edit(kSitePrimary, kSiteGuardrail);
  Write("policy/b.yaml", GuardedExperiment("constant") + GuardedExperiment("rare"));
  const auto set = [this](const char* name, const std::vector<double>& control) {
    clickhouse.Set(name, kSiteGuardrail, "gateway",
                   {{"control", control}, {"treatment", Repeated({1}, 200)}});
  };
  std::vector<double> errors = Repeated({0}, 200);
  set("primary", errors);
  errors[0] = 1;
  set("rare", errors);
  set("constant", Repeated({0.01}, 200));
  RunTick();
  EXPECT_EQ(Killed(), "constant primary rare ");
}

TEST_P(RunsTest, GuardrailsAreJudgedWhateverTheRolloutDoes) {
  const std::string cases[][3] = {
      {"demanding", "percent: 10", "percent: 10, minSamples: 5000"},
      {"misspelled", "percent: 10",
       "percent: 10, gates: {guardrails: [{metric: halo.api.error_rate, direction: down}]}"},
      {"renamed", "{name: first", "{name: few"},
      {"ring", "strategy: canary, percent: 10", "strategy: progressive, ring: ga, bake: 1d"},
      {"unstarted", "step: first\n", ""},
      {"without-minimum", "percent: 10", "percent: 10, minSamples: 5000"}};
  std::string all;
  for (const auto& [name, from, to] : cases) {
    Write("policy/" + name + ".yaml", CanaryRollout(name));
    Replace("policy/" + name + ".yaml", from, to);
    MakeWorse(name + "-exp");
    all += name + "-exp ";
  }
  Replace("policy/without-minimum.yaml", "minSamples: 100, ", "");
  Write("policy/a.yaml", CanaryRollout("better"));
  Edit("{name: first", "{name: few");
  MakeBetter("better-exp");
  RunTick();
  EXPECT_EQ(Killed(), all);
  EXPECT_EQ(a().Get("/api/v1/experiments/better-exp").At("/verdict/verdict"), "continue");
}

TEST_P(RunsTest, AHaltAnswersOnlyItsOwnFailureInItsOwnRun) {
  Write("policy/a.yaml", CanaryRollout("r"));
  MakeWorse("r-exp", "cli");
  EXPECT_EQ(RunTick() + RunTick(), 0);
  EXPECT_EQ(Events().Count(), 1);
  MakeWorse("r-exp");
  RunTick();
  EXPECT_EQ(Killed(), "r-exp ");

  Write("policy/a.yaml", CanaryRollout("s"));
  Unkill("r-exp");
  RunTick();
  MakeWorse("s-exp");
  RunTick();
  ASSERT_EQ(Killed(), "s-exp ");
  Unkill("s-exp");
  RunTick();
  EXPECT_EQ(Killed(), "");
  Edit("large-2", "large-3");
  RunTick();
  MakeWorse("s-exp");
  RunTick();
  EXPECT_EQ(Killed(), "s-exp ");
}

TEST_P(RunsTest, ANewNameBeginsARun) {
  // The first name comes into a policy without experiments, and the second joins it.
  const std::string policy = Must(api::ReadTextFile(PathOf("policy/policy.yaml")));
  const std::size_t from = policy.rfind("---", policy.find("kind: Experiment"));
  Write("policy/policy.yaml", std::string(policy).erase(from, policy.find("---", from + 1) - from));
  ASSERT_EQ(RunTick(), 0);
  for (const std::string name : {"a", "b"}) {
    Write("policy/" + name + ".yaml", GuardedExperiment(name));
    MakeWorse(name);
    EXPECT_EQ(RunTick(), 0);
    EXPECT_EQ(a().Get("/api/v1/experiments/" + name).At("/verdict/nControl"), "0");
  }
  MakeWorse("a");
  RunTick();
  EXPECT_EQ(Killed(), "a ");
}

TEST_P(RunsTest, NoRowSetsTheAgeOfARun) {
  const std::vector<std::string> names = {"epoch", "last-year", "no-rows"};
  for (const std::string& name : names) {
    Write("policy/" + name + ".yaml", GuardedExperiment(name));
    Replace("policy/" + name + ".yaml", "maxSpendUSD: 50", "maxDays: 14");
  }
  constexpr std::chrono::microseconds kYear = std::chrono::days(365);
  clickhouse.SetWindow("epoch", {engine::Timestamp()});
  clickhouse.SetWindow("last-year",
                       {engine::Timestamp{engine::SystemClock().Now().micros - kYear.count()}});
  const auto verdicts_on_day = [&](int day) {
    TickAt(24 * day);
    std::string verdicts;
    for (const std::string& name : names) {
      verdicts += a().Get("/api/v1/experiments/" + name).At("/verdict/verdict") + " ";
    }
    return verdicts;
  };
  EXPECT_EQ(verdicts_on_day(0), "continue continue continue ");
  EXPECT_THAT(Printed({"exp", "analyze", "last-year", "--server=" + a().server->url()}),
              HasSubstr("continue"));
  EXPECT_EQ(verdicts_on_day(13), "continue continue continue ");
  EXPECT_EQ(verdicts_on_day(15), "expired expired continue ");
}

TEST_P(RunsTest, AClockThatIsBehindDoesNotAgeANewRun) {
  TickAt(0);
  Write("policy/a.yaml", GuardedExperiment("a"));
  Edit("maxSpendUSD: 50", "maxDays: 14");
  clickhouse.SetWindow("a", {engine::SystemClock().Now()});
  RunTick(ClockOffBy("-730d"));
  TickAt(0);
  EXPECT_EQ(a().Get("/api/v1/experiments/a").At("/verdict/verdict"), "continue");
  TickAt(24 * 15);
  EXPECT_EQ(a().Get("/api/v1/experiments/a").At("/verdict/verdict"), "expired");
}

TEST_P(RunsTest, AJumpOfTheClockGivesUpNoDelivery) {
  Write("policy/a.yaml", GuardedExperiment("e"));
  MakeWorse("e");
  UseForge();
  forge->BeforeGh("exit 1");
  RunTick();
  RunTick(ClockOffBy("+25h"));
  EXPECT_THAT(a().Get("/api/v1/effects").body, Not(HasSubstr("given up")));
  RunTick(ConfirmedClock(std::chrono::hours(25)));
  EXPECT_THAT(a().Get("/api/v1/effects").body, HasSubstr("given up"));
}

}  // namespace
}  // namespace plane
