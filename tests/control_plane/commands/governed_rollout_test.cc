// What the controller does under freezes and quorums.

#include <filesystem>

#include "api/control/governance/freeze.h"
#include "schemas/streams.h"
#include "tests/control_plane/controller/site.h"

namespace plane {
namespace {

class GovernedControllerTest : public Site {
 protected:
  void SetUp() override {
    Site::SetUp();
    Replace("policy/policy.yaml", "status: running", "status: draft");
  }
  void Freeze(const std::string& is_frozen) {
    EXPECT_EQ(
        a().Post("/api/v1/freeze", R"({"reason":"outage","frozen":)" + is_frozen + "}").status,
        200);
  }
  Answer Approve(const std::string& user) {
    return a().Post("/api/v1/rollouts/r1/approve", "", Session(user, {"approvers"}));
  }
  int Approvals() { return a().Get("/api/v1/rollouts/r1/approvals").Count("/approvals"); }
  std::string Reason() { return a().Get("/api/v1/rollouts/r1").At("/state/last/reason"); }
};
ON_STORES(GovernedControllerTest, "Files");

TEST_P(GovernedControllerTest, AFreezeHoldsAdvancesPromotionsAndTheirRetriesButNoRollback) {
  Write("policy/a.yaml",
        CanaryRollout("r1") + GuardedExperiment("good") + GuardedExperiment("bad"));
  UseForge();
  MakeBetter("r1-exp");
  MakeBetter("good");
  forge->BeforeGh("[ $2 = list ] || exit 1");
  EXPECT_GT(RunTick(), 0);
  Freeze("true");
  forge->BeforeGh("");
  MakeWorse("bad");
  RunTick();
  EXPECT_EQ(a().Get("/api/v1/killswitch").At("/killed/0/experiment"), "bad");
  ASSERT_EQ(forge->PullRequests(), 1);
  EXPECT_THAT(forge->Pull(1, "title"), HasSubstr("bad to paused"));
  EXPECT_THAT(Reason(), HasSubstr("frozen: incident (outage)"));
  EXPECT_THAT(Events().At(""), HasSubstr(R"("verdict":"frozen")"));
  EXPECT_EQ(RunTick(), 0);
  Freeze("false");
  RunTick();
  EXPECT_EQ(forge->PullRequests(), 3);
}

TEST_P(GovernedControllerTest, AFreezeDuringATickStopsItsLaterPullRequests) {
  Write("policy/a.yaml", GuardedExperiment("good") + GuardedExperiment("bad"));
  UseForge();
  MakeBetter("good");
  MakeWorse("bad");
  forge->BeforeGh(": > held; while [ ! -e released ]; do sleep 0.02; done");
  Start(Environment());
  ASSERT_TRUE(Eventually([this] { return std::filesystem::exists(PathOf("forge/held")); }));
  Freeze("true");
  Write("forge/released", "");
  ASSERT_TRUE(Eventually([this] { return MetricOf(a(), "halo_controller_ticks_total") > 0; }));
  EXPECT_EQ(forge->PullRequests(), 1);
  EXPECT_THAT(a().Get("/api/v1/effects").body, HasSubstr("changes are frozen"));
}

TEST_P(GovernedControllerTest, AnAdvanceWaitsForApprovalsOfThisVeryChange) {
  Replace("policy/halos.yaml", "org: acme\n",
          "org: acme\ngovernance: {approvals: [{name: two, quorum: 2, groups: [approvers]}]}\n");
  Write("policy/a.yaml", CanaryRollout("r1"));
  UseForge();
  MakeBetter("r1-exp");
  RunTick();
  EXPECT_THAT(Reason(), HasSubstr("halo rollout approve r1"));
  EXPECT_EQ(Events().At("/0/verdict"), "awaiting_approval");
  EXPECT_EQ(a().Post("/api/v1/rollouts/r1/approve").status, 403);
  EXPECT_EQ(
      a().Post("/api/v1/rollouts/r1/approve", R"({"step":"x"})", Session("carol", {"approvers"}))
          .Said(),
      R"(400 invalid JSON: "step" is an unknown member)");
  EXPECT_EQ(Approve(kAlice).At("/quorum/met"), "false");
  EXPECT_EQ(Approve(kCarol).At("/quorum/met"), "true");
  for (const auto& [from, to] : {std::pair("large-2", "large-3"),
                                 {"percent: 50", "percent: 99"},
                                 {"step: first", "step: last"}}) {
    Replace("policy/a.yaml", from, to);
    EXPECT_EQ(Approvals(), 0) << to;
    Replace("policy/a.yaml", to, from);
  }
  EXPECT_EQ(forge->PullRequests(), 0);
  RunTick();
  ASSERT_EQ(forge->PullRequests(), 1);
  EXPECT_THAT(forge->Pull(1, "body"), HasSubstr("(alice@example.com, carol@example.com)"));
  MakeWorse("r1-exp");
  RunTick();
  EXPECT_EQ(Approvals(), 0);
}

TEST_P(GovernedControllerTest, AnEditOfTheTreatmentsProfileEndsTheApprovals) {
  Write("policy/a.yaml", CanaryRollout("r1"));
  Write("policy/p.yaml", "apiVersion: halos.dev/v1\nkind: Profile\nname: new\nextends: base\n");
  Replace("policy/a.yaml", "weight: 10,", "weight: 10, profile: new,");
  RunTick();
  EXPECT_EQ(Approve(kAlice).status, 200);
  Replace("policy/p.yaml", "extends: base", "extends: base\nmodels: {allowed: [default, large]}");
  RunTick();
  EXPECT_EQ(Approvals(), 0);
}

TEST_P(GovernedControllerTest, OneApprovalPassesAGateThatNoRuleCovers) {
  Write("policy/a.yaml", CanaryRollout("r1", ", gates: {approval: true}"));
  UseForge();
  MakeBetter("r1-exp");
  RunTick();
  EXPECT_EQ(forge->PullRequests(), 0);
  EXPECT_EQ(Approve(kAlice).status, 200);
  RunTick();
  EXPECT_EQ(forge->PullRequests(), 1);
}

TEST_P(GovernedControllerTest, ApprovalsDoNotComeBackAfterAnAbort) {
  Write("policy/a.yaml", CanaryRollout("r1"));
  RunTick();
  EXPECT_EQ(Approve(kAlice).status, 200);
  Replace("policy/a.yaml", "status: active", "status: aborted");
  EXPECT_EQ(RunTick(), 0);
  Replace("policy/a.yaml", "status: aborted", "status: active");
  RunTick();
  EXPECT_EQ(Approvals(), 0);
}

TEST(UnreadableFreezeTest, ItCountsAsSet) {
  engine::View view;
  engine::StreamView& documents = view.streams.emplace_back();
  documents.stream = schemas::kDocumentsStream;
  documents.health = absl::DataLossError("a row is damaged");
  EXPECT_TRUE(api::governance::IncidentIn(view).has_value());
}

}  // namespace
}  // namespace plane
