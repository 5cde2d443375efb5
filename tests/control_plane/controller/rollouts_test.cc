// What real servers do with rollouts.

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/control/controller/leader.h"
#include "api/control/controller/records.h"
#include "api/policy/rollouts/state.h"
#include "engine/base/bytes.h"
#include "engine/sqlite/backend.h"
#include "projections/all.h"
#include "schemas/streams.h"
#include "tests/control_plane/controller/site.h"

namespace plane {
namespace {

constexpr char kScorecardGate[] =
    ", gates: {scorecard: {file: card.json, variant: new, minPass1: 0.7}}";

class RolloutTest : public Site {
 protected:
  void SetUp() override {
    Site::SetUp();
    Replace("policy/policy.yaml", "status: running", "status: draft");
  }

  Answer View(const std::string& name = "r1") { return a().Get("/api/v1/rollouts/" + name); }
  int Kills() { return a().Get("/api/v1/killswitch").Count("/killed"); }

  // Returns the events of the history, with the keys of actions but without intents.
  std::string History() {
    const Answer view = View();
    std::string events;
    for (int i = 0; i < view.Count("/state/history"); ++i) {
      const std::string entry = absl::StrFormat("/state/history/%d/", i);
      const bool is_action = view.At(entry + "event") == "action";
      const std::string word = view.At(entry + (is_action ? "key" : "event"));
      events += word.starts_with("intent:") ? "" : word + " ";
    }
    return events;
  }

  std::string Gates() {
    const Answer view = View();
    std::string gates;
    for (int i = 0; i < view.Count("/state/last/gates"); ++i) {
      const std::string gate = absl::StrFormat("/state/last/gates/%d/", i);
      gates += view.At(gate + "name") + " " + view.At(gate + "status") + "; ";
    }
    return gates;
  }

  // Merges a pull request, and serves the result.
  void Merge(int number) {
    forge->Run("git -C remote branch -f main " + forge->Pull(number, "head") +
               "; git -C remote archive main | tar -xC ../policy");
  }

  // Runs `halo rollout`, and returns the exit code, a blank and the output.
  std::string Rollout(std::vector<std::string> argv, const std::string& server = "") const {
    argv.insert(argv.begin(), {support::Program("halo"), "rollout"});
    const auto run = Must(support::RunProcess(
        {argv, {"HALO_TOKEN=" + engine::ToHex(kAlice), "HALO_SERVER=" + server}, PathOf("policy")},
        engine::Deadline::After(std::chrono::minutes(1))));
    return std::to_string(run.exit.code) + " " + run.out + run.err;
  }
};
class RolloutOnFilesTest : public RolloutTest {};
ON_BOTH_STORES(RolloutTest);
ON_STORES(RolloutOnFilesTest, "Files");

TEST_P(RolloutTest, KC17EachMergedStepIsEnteredAndGetsOnePullRequest) {
  Write("policy/r.yaml", CanaryRollout("r1"));
  Replace("policy/r.yaml", "step: first\n", "");
  UseForge();
  ASSERT_EQ(RunTick(), 0);
  EXPECT_THAT(forge->Pull(1, "head"), testing::MatchesRegex("halos/rollout-r1-first-[0-9a-f]{6}"));
  Merge(1);
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(View().At("/state/stepName"), "first");
  EXPECT_EQ(Gates(), "guardrail:halo.api.error_rate pending; ");

  MakeBetter("r1-exp");
  EXPECT_EQ(RunTick() + RunTick(), 0);
  ASSERT_EQ(forge->PullRequests(), 2);
  EXPECT_THAT(forge->Pull(2, "head"), HasSubstr("halos/rollout-r1-last-"));
  EXPECT_THAT(forge->Pull(2, "body"), HasSubstr("pass     guardrail:halo.api.error_rate"));
  EXPECT_THAT(forge->Changes(2), HasSubstr("+  - {name: control, weight: 50"));
  EXPECT_EQ(Events().At("/1/rollout") + " " + Events().At("/1/verdict"), "r1 advance");
  EXPECT_EQ(Events().At("/1/prURL"), Forge::UrlOf(2));
  EXPECT_EQ(Events().At("/1/report/nControl"), "200");
  EXPECT_EQ(a().Get("/api/v1/effects").At("/effects/0/target"), "r1");

  Merge(2);
  EXPECT_EQ(RunTick(), 0);
  EXPECT_THAT(forge->Pull(3, "head"), HasSubstr("halos/rollout-r1-complete-"));
  Merge(3);
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(View().At("/timeline/status"), "completed");
  EXPECT_EQ(forge->PullRequests(), 3);
  EXPECT_EQ(Events().Count(), 3);
}

TEST_P(RolloutOnFilesTest, APausedExperimentHoldsItsStep) {
  Write("policy/r.yaml", CanaryRollout("r1"));
  Replace("policy/r.yaml", "status: running", "status: paused");
  MakeBetter("r1-exp");
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(View().At("/state/last/reason"), "the experiment is paused");
  EXPECT_EQ(Events().Count(), 0);
}

TEST_P(RolloutTest, C50ABreachHaltsKillsAndProposesOnceAcrossRestarts) {
  Write("policy/r.yaml", CanaryRollout("r1", ", bake: 14d"));
  UseForge();
  forge->BeforeGh("exit 1");
  MakeWorse("r1-exp");
  EXPECT_EQ(RunTick(), 1);
  EXPECT_EQ(View().At("/state/halted") + " " + View().At("/state/haltSource"), "rollback gateway");
  EXPECT_EQ(a().Get("/api/v1/killswitch").At("/killed/0/experiment"), "r1-exp");
  EXPECT_EQ(Events().At("/0/killOutcome"), "enforced");
  forge->BeforeGh("");
  MakeBetter("r1-exp");
  EXPECT_EQ(RunTick(), 0);
  a().Post("/api/v1/experiments/r1-exp/unkill");
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(Kills(), 0);
  EXPECT_EQ(Events().Count(), 1);
  ASSERT_EQ(forge->PullRequests(), 1);
  EXPECT_THAT(forge->Pull(1, "head"), HasSubstr("halos/rollout-r1-rollback-"));
  EXPECT_THAT(forge->Changes(1), HasSubstr("+status: aborted"));
  EXPECT_EQ(Gates(), "bake pending; guardrail:halo.api.error_rate fail; ");
  Merge(1);
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(History(),
            "enter halt kill notify:rollback:slack notify:rollback:webhook pr:rollback resume ");
}

TEST_P(RolloutOnFilesTest, KC18AScorecardHoldsOrFailsButNeverKills) {
  Write("policy/r.yaml", CanaryRollout("r1", kScorecardGate));
  MakeBetter("r1-exp");
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(Gates(), "guardrail:halo.api.error_rate pass; scorecard pending; ");
  EXPECT_EQ(Events().Count(), 0);
  Write("policy/card.json", R"({"variants":[{"name":"new","pass1":0.69}]})");
  clickhouse.SetDown(true);
  EXPECT_EQ(RunTick(), 1);
  EXPECT_EQ(View().At("/state/halted"), "rollback");
  EXPECT_EQ(Events().At("/0/killOutcome"), "not_gateway_evidence");
  EXPECT_EQ(Kills(), 0);
}

TEST_P(RolloutOnFilesTest, KC19APauseOrAClientRolloutKillsNothing) {
  Write("policy/r.yaml", CanaryRollout("r1", ", onFailure: pause"));
  Write("policy/s.yaml", CanaryRollout("r2"));
  Replace("policy/s.yaml", "axis: traffic\nstatus: active", "axis: client\nstatus: active");
  UseForge();
  MakeWorse("r1-exp");
  MakeWorse("r2-exp");
  EXPECT_EQ(RunTick(), 0);
  EXPECT_THAT(forge->Pull(1, "head"), HasSubstr("halos/rollout-r1-pause-"));
  EXPECT_EQ(forge->Changes(1), "-status: active\n+status: paused\n");
  EXPECT_EQ(Events().At("/0/verdict") + " " + Events().At("/1/verdict"), "pause rollback");
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(Kills(), 0);
}

TEST_P(RolloutOnFilesTest, KC20ARingNeedsNoMetricsAndAWorsePrimaryRollsACanaryBack) {
  Write("policy/r.yaml", CanaryRollout("r1"));
  Replace("policy/r.yaml", "  guardrails: [", "  # [");
  Write("policy/s.yaml", CanaryRollout("r2"));
  Replace("policy/s.yaml", "strategy: canary, percent: 10", "strategy: progressive, ring: ga");
  Replace("policy/s.yaml", "status: running", "status: paused");
  clickhouse.Set("r1-exp", kSitePrimary, "cli", WorseSamples());
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(Gates(), "primary fail; ");
  EXPECT_EQ(Events().At("/0/verdict") + " " + Events().At("/1/verdict"), "rollback advance");
  EXPECT_TRUE(clickhouse.Asked("r2-exp").empty());
}

TEST_P(RolloutOnFilesTest, AStepWaitsForSamplesThenForApprovalAndHoldsWhileKilled) {
  Write("policy/r.yaml", CanaryRollout("r1", ", minSamples: 200, gates: {approval: true}"));
  UseForge();
  clickhouse.Set("r1-exp", kSiteGuardrail, "gateway", EqualSamples());
  RunTick();
  EXPECT_EQ(Gates(), "samples pending; guardrail:halo.api.error_rate pass; approval pending; ");
  EXPECT_EQ(Events().Count(), 0);
  MakeBetter("r1-exp");
  EXPECT_EQ(RunTick() + RunTick(), 0);
  EXPECT_THAT(Events().At("/0/reason"), HasSubstr("halo rollout advance r1"));
  a().Post("/api/v1/experiments/r1-exp/kill", R"({"reason":"slow"})");
  MakeWorse("r1-exp");
  EXPECT_EQ(RunTick() + RunTick(), 0);
  EXPECT_EQ(Events().At("/0/verdict") + " " + Events().At("/1/verdict"),
            "awaiting_approval killed");
  EXPECT_EQ(Events().Count(), 2);
  EXPECT_EQ(forge->PullRequests(), 0);
}

TEST_P(RolloutOnFilesTest, ACanaryWithoutMetricsNeverAdvances) {
  Write("policy/r.yaml", CanaryRollout("r1"));
  Replace("policy/r.yaml", "  guardrails: [", "  # [");
  clickhouse.SetDown(true);
  EXPECT_EQ(RunTick(), 1);
  EXPECT_THAT(View().At("/state/last/reason"), HasSubstr("ClickHouse"));
  EXPECT_EQ(Events().Count(), 0);
}

TEST_P(RolloutOnFilesTest, AnAdvanceDoesNotUndoWhatTheServerHasNotLoadedYet) {
  Write("policy/r.yaml", CanaryRollout("r1"));
  Replace("policy/r.yaml", "status: active", "status: aborted");
  UseForge();
  Write("policy/r.yaml", CanaryRollout("r1"));
  MakeBetter("r1-exp");
  EXPECT_EQ(RunTick(), 1);
  EXPECT_THAT(a().Get("/api/v1/effects").body, HasSubstr("has moved on in the base branch"));
  EXPECT_EQ(forge->PullRequests(), 0);
}

// Writes a rollout's state into a data directory, as a leader could.
void StoreRolloutState(const std::string& directory, const std::string& name,
                       const std::string& text) {
  const auto files = Must(engine::file::Open(schemas::Streams(), {.dir = directory}));
  const auto journal = Must(api::Store::Open(*files, projections::MainProjections(),
                                             projections::AuditProjections(), {}));
  const auto forever = engine::Deadline::Infinite();
  const auto lease =
      Must(files->leases().Acquire("edit", "test", std::chrono::minutes(1), forever));
  engine::Term term{{"edit", "test", lease.token}, engine::Duration::max(), engine::SystemClock()};
  api::controller::FencedStore fenced(*journal, term);
  Must(api::controller::Records(fenced, Must(fenced.CatchUp()))
           .Commit(
               {{api::controller::Stream::kDocuments, {api::rollouts::kStateKind, name}, text}}));
}

TEST_P(RolloutOnFilesTest, C49KC16AnImportedStateCountsAndAChangedOneStopsOnlyItsRollout) {
  api::rollouts::State state{"r1"};
  state.Append({"2026-10-22T09:00:00Z", "enter", 0, "canary-5"});
  state.Append({"2026-10-22T09:05:00.25Z", "halt", 0, "canary-5", "rollback", "", "gateway",
                "errors 12% > 5%"});
  state.Append({"2026-10-22T09:05:01Z", "action", 0, "canary-5", "", "kill"});
  Write("old/rollouts/r1.json", state.Encode());
  Must(support::RunProcess({{support::Program("halo-server"), "import", "--from-data-dir",
                             PathOf("old"), "--data-dir", store->data_dir()}},
                           engine::Deadline::After(std::chrono::minutes(1))));
  Write("policy/r.yaml", api::Substitute(CanaryRollout("r1"), {{"first", "canary-5"}}));
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(Events().At("/0/reason"), "errors 12% > 5%");
  EXPECT_EQ(Kills(), 0);

  StopA();
  StoreRolloutState(store->data_dir(), "r1", api::Substitute(state.Encode(), {{"12%", "13%"}}));
  Write("policy/s.yaml", CanaryRollout("r2"));
  RunTick();
  MakeBetter("r2-exp");
  EXPECT_EQ(RunTick(), 1);
  EXPECT_EQ(View().At("/stateError"), "history hash chain does not verify at seq 2");
  EXPECT_EQ(View().At("/state"), "<absent>");
  EXPECT_EQ(Events().At("/1/rollout"), "r2");
  EXPECT_EQ(Events().Count(), 2);
  EXPECT_THAT(Rollout({"status", "r1", "--server", a().server->url()}),
              HasSubstr("1 error: the state of rollout r1 is damaged"));
}

TEST_P(RolloutOnFilesTest, TheCommandsShowWhatTheControllerSawAndRespectItsHalt) {
  Write("policy/r.yaml", CanaryRollout("r1", ", bake: 1d"));
  MakeBetter("r1-exp");
  EXPECT_THAT(Rollout({"status", "r1", "--clickhouse-url", clickhouse.url()}),
              HasSubstr("pass     allows 5% regression; it is 0.0%"));
  EXPECT_EQ(RunOnce().exit.code, 0);
  EXPECT_THAT(Rollout({"status", "r1", "--data-dir", store->data_dir()}),
              HasSubstr("pending  needs 1d, until 20"));
  MakeWorse("r1-exp");
  RunTick();
  const std::string server = "--server=" + a().server->url();
  EXPECT_THAT(Rollout({"status", "r1", server}),
              HasSubstr("next action: rollback (gate guardrail"));
  MakeBetter("r1-exp");
  std::vector<std::string> advance = {"advance",   "r1",   "--reason=x",
                                      "--dry-run", server, "--clickhouse-url=" + clickhouse.url()};
  EXPECT_THAT(Rollout(advance), HasSubstr("1 error: gate halt failed"));
  EXPECT_THAT(Rollout({"advance", "r1", "--reason=x", "--dry-run"}, a().server->url()),
              HasSubstr("1 error: gate "));
  advance.emplace_back("--force");
  EXPECT_THAT(Rollout(advance), HasSubstr("+step: last"));
}

}  // namespace
}  // namespace plane
