// What real servers do after a verdict.

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "tests/control_plane/controller/site.h"

namespace plane {
namespace {

class ActionsTest : public Site {
 protected:
  void SetUp() override {
    Site::SetUp();
    Replace("policy/policy.yaml", "status: running", "status: draft");
    Write("policy/a.yaml", GuardedExperiment("exp-a"));
  }

  int Kills() { return a().Get("/api/v1/killswitch").Count("/killed"); }
  std::string Verdict() { return a().Get("/api/v1/experiments").At("/0/verdict/verdict"); }

  // Returns the newest effect of a channel, or the newest pull request.
  Answer EffectOf(const std::string& channel = "<absent>") {
    Answer list = a().Get("/api/v1/effects");
    for (int i = 0; i < list.Count("/effects"); ++i) {
      if (list.At(absl::StrFormat("/effects/%d/channel", i)) == channel) {
        list.json = api::JsonValue(list.json.at_pointer(absl::StrFormat("/effects/%d", i)));
        break;
      }
    }
    return list;
  }
};
ON_BOTH_STORES(ActionsTest);

TEST_P(ActionsTest, C44KC5AGatewayRollbackKillsPausesAndNotifiesOnce) {
  UseForge();
  MakeWorse("exp-a");
  ASSERT_EQ(RunTick(), 0);
  EXPECT_EQ(MetricOf(a(), R"(halo_controller_verdicts_total{verdict="rollback"})"), 1);
  const Answer kills = a().Get("/api/v1/killswitch");
  EXPECT_EQ(kills.At("/killed/0/by"), "halo-controller");
  EXPECT_EQ(kills.At("/killed/0/reason"), "rollback: " + Events().At("/0/reason"));
  const Answer audit = a().Get("/api/v1/audit");
  EXPECT_EQ(audit.Count("/entries"), 1);
  EXPECT_EQ(audit.At("/entries/0/actor"), "halo-controller");
  EXPECT_EQ(audit.At("/entries/0/action"), "experiment.kill");
  EXPECT_EQ(audit.At("/entries/0/target"), "exp-a");
  EXPECT_EQ(audit.At("/entries/0/details/reason"), kills.At("/killed/0/reason"));

  EXPECT_THAT(forge->Pull(1, "head"),
              testing::MatchesRegex("halos/status-paused-exp-a-[0-9a-f]{6}"));
  EXPECT_THAT(forge->Pull(1, "body"), HasSubstr("+status: paused  # This comment stays."));
  EXPECT_THAT(forge->Pull(1, "body"), HasSubstr("Guardrail `halo.api.error_rate`: fail"));
  const Answer effect = EffectOf();
  EXPECT_EQ(forge->Pull(1, "last"), "<!-- halos-intent: " + effect.At("/id") + " -->");
  EXPECT_EQ(effect.At("/kind") + " " + effect.At("/state"), "experiment.pr done");
  EXPECT_EQ(effect.At("/url"), Forge::UrlOf(1));
  EXPECT_THAT(a().Get("/metrics").body, HasSubstr(effect.At("/policyDigest")));
  EXPECT_THAT(
      webhook.Bodies(),
      testing::MatchesRegex(
          R"(\{"id":"[0-9a-f]{24}","experiment":"exp-a","axis":"traffic","verdict":"rollback",)"
          R"("reason":".+","killed":true,"killOutcome":"enforced",)"
          R"("prURL":"https://git.example.com/pull/1","report":\{.+\},"at":"[^"]+Z"\})"));

  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(a().Post("/api/v1/experiments/exp-a/unkill").At("/changed"), "true");
  MakeBetter("exp-a");
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(Kills(), 0);
  EXPECT_EQ(Verdict(), "rollback");
  EXPECT_EQ(forge->Run("cat calls"), "pr create\n");
  EXPECT_EQ(Events().Count(), 1);
  EXPECT_EQ(slack.requests().size(), 1U);
}

TEST_P(ActionsTest, C45KC14OtherEvidenceAndExpiryKillNothing) {
  Write("policy/b.yaml", GuardedExperiment("exp-b"));
  UseForge();
  MakeWorse("exp-a", "cli");
  clickhouse.SetWindow("exp-b", {engine::SystemClock().Now(), 50});
  ASSERT_EQ(RunTick(), 0);
  EXPECT_EQ(Kills(), 0);
  EXPECT_EQ(Events().At("/0/killOutcome"), "not_gateway_evidence");
  EXPECT_EQ(Events().At("/0/killed"), "false");
  EXPECT_EQ(Events().At("/0/prURL"), Forge::UrlOf(1));
  EXPECT_EQ(Events().At("/1/verdict"), "expired");
  EXPECT_EQ(Events().At("/1/killOutcome"), "<absent>");
  EXPECT_THAT(forge->Pull(2, "head"), HasSubstr("halos/status-concluded-exp-b-"));
  EXPECT_THAT(forge->Changes(2), HasSubstr("+status: concluded"));
}

TEST_P(ActionsTest, C46ARollbackIsAnnouncedWhileTheForgeIsDown) {
  UseForge();
  forge->BeforeGh("echo 'the forge is down' >&2; exit 1");
  MakeWorse("exp-a");
  EXPECT_GT(RunTick(), 0);
  EXPECT_EQ(Kills(), 1);
  EXPECT_THAT(Events().At("/0/prError"), HasSubstr("the forge is down"));
  EXPECT_EQ(EffectOf().At("/state"), "pending");
  EXPECT_THAT(EffectOf().At("/lastError"), HasSubstr("the forge is down"));
  forge->BeforeGh("");
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(forge->PullRequests(), 1);
  EXPECT_EQ(Events().Count(), 1);
}

TEST_P(ActionsTest, C47KC13APromotionWaitsForItsPullRequest) {
  UseForge();
  MakeBetter("exp-a");
  for (const char* script : {"exit 1", "[ $2 = create ] || exit 1"}) {
    forge->BeforeGh(script);
    EXPECT_GT(RunTick(), 0);
    EXPECT_EQ(forge->PullRequests(), 0);
    EXPECT_EQ(Events().Count(), 0);
  }
  forge->BeforeGh("");
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(forge->PullRequests(), 1);
  EXPECT_EQ(Events().At("/0/verdict"), "promote");
  EXPECT_EQ(Events().At("/0/prURL"), Forge::UrlOf(1));
}

TEST_P(ActionsTest, KC12APullRequestIsFoundByItsMarker) {
  UseForge();
  MakeBetter("exp-a");
  forge->BeforeGh("exit 1");
  RunTick();
  StopA();
  // A merge has removed the branch, and a bot has added to the body.
  forge->Run("rm -r remote/refs/heads/halos");
  forge->BeforeGh(R"sh(
    [ $2 = list ] || exit 1
    echo "[{\"url\":\"https://git.example.com/pull/7\",\"body\":\"<!-- ${6% *} --> Nice!\"}]"
    exit)sh");
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(Events().At("/0/prURL"), Forge::UrlOf(7));
}

TEST_P(ActionsTest, C48AKilledExperimentIsHeldWithOneNotice) {
  RunTick();
  a().Post("/api/v1/experiments/exp-a/kill", R"({"reason":"<!channel> & co"})");
  const auto asked = clickhouse.Asked("exp-a");
  MakeBetter("exp-a");
  EXPECT_EQ(RunTick() + RunTick(), 0);
  EXPECT_EQ(clickhouse.Asked("exp-a"), asked);
  EXPECT_EQ(Events().Count(), 1);
  EXPECT_EQ(Events().At("/0/verdict"), "killed");
  EXPECT_EQ(
      slack.Bodies(),
      absl::StrFormat(
          R"({"text":"%1$s","blocks":[{"type":"section","text":{"type":"mrkdwn","text":"%1$s",)"
          R"("verbatim":true}}],"parse":"none","unfurl_links":false,"unfurl_media":false})",
          R"(Halo experiment `exp-a`: *killed*\nthe experiment is not evaluated while it is )"
          R"(killed: &lt;!channel&gt; &amp; co\nKill: enforced)"));
  a().Post("/api/v1/experiments/exp-a/unkill");
  RunTick();
  EXPECT_EQ(Events().At("/1/verdict"), "promote");
  EXPECT_EQ(Events().At("/1/prURL"), "<absent>");
}

TEST_P(ActionsTest, KC6WithoutAKillKeyNothingIsKilled) {
  flags.erase("killswitch-key-file");
  UseForge();
  portal["policyRepoDir"] = flags["policy-repo-dir"] + "/";
  MakeWorse("exp-a");
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(Kills(), 0);
  EXPECT_EQ(Events().At("/0/killOutcome"), "not_configured");
  EXPECT_THAT(slack.Bodies(), HasSubstr(Forge::UrlOf(1)));
}

TEST_P(ActionsTest, KC7KC8OnlyTheFailedChannelIsRetriedWithTheSameSignedEvent) {
  MakeWorse("exp-a");
  webhook.AnswerWith({500, 302, 204});
  for (const std::string status : {"500", "302"}) {
    EXPECT_EQ(RunTick(), 1);
    EXPECT_EQ(EffectOf("webhook").At("/lastError"), "the webhook answered " + status);
    EXPECT_THAT(a().server->process().Stderr(), Not(HasSubstr("hunter2")));
  }
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(EffectOf("webhook").At("/attempts"), "3");
  EXPECT_EQ(slack.requests().size(), 1U);
  EXPECT_EQ(Events().Count(), 3);
  for (const api::RequestPtr& request : webhook.requests()) {
    EXPECT_EQ(request->body(), webhook.requests()[0]->body());
    EXPECT_EQ(request->Header("Content-Type"), "application/json");
    EXPECT_EQ(request->Header("X-Halo-Event-Id"), Events().At("/0/id"));
    const auto text =
        absl::StrFormat("%s.%s", *request->Header("X-Halo-Timestamp"), request->body());
    EXPECT_EQ(request->Header("X-Halo-Signature"),
              "sha256=" + engine::ToHex(engine::HmacSha256(kHookSecret, text)));
  }
}

TEST_P(ActionsTest, KC9EvalEvidenceNeitherPromotesNorKills) {
  const std::string metric = "halo.eval.agent.invalid_call_rate";
  Replace("policy/a.yaml", kSitePrimary, metric);
  MakeBetter("exp-a");
  clickhouse.Set("exp-a", metric, "eval", BetterSamples());
  RunTick();
  EXPECT_EQ(Verdict(), "continue");
  clickhouse.Set("exp-a", metric, "eval", WorseSamples());
  RunTick();
  EXPECT_EQ(Events().At("/0/verdict"), "rollback");
  EXPECT_EQ(Kills(), 0);
}

TEST_P(ActionsTest, KC10AFailureDoesNotStopTheNextExperiment) {
  Replace("policy/a.yaml", "  - {name: control, weight: 90",
          "  - {name: third, weight: 10}\n  - {name: control, weight: 80");
  Write("policy/b.yaml", GuardedExperiment("exp-b"));
  MakeWorse("exp-b");
  EXPECT_EQ(RunTick(), 1);
  EXPECT_EQ(Events().At("/0/experiment"), "exp-b");
}

TEST_P(ActionsTest, KC11ALaterRunActsAfresh) {
  MakeWorse("exp-a");
  RunTick();
  a().Post("/api/v1/experiments/exp-a/unkill");
  Replace("policy/a.yaml", "running", "paused");
  RunTick();
  Replace("policy/a.yaml", "paused", "running");
  RunTick();
  EXPECT_EQ(Kills(), 0);
  MakeWorse("exp-a");
  RunTick();
  EXPECT_EQ(Kills(), 1);
  EXPECT_EQ(Events().Count(), 2);
  EXPECT_NE(Events().At("/0/id"), Events().At("/1/id"));
}

}  // namespace
}  // namespace plane
