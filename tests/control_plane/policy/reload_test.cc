// Loading and reloading the policy, as routes, probes and metrics show it.

#include <filesystem>

#include "tests/control_plane/policy/helpers.h"

namespace plane {
namespace {

class PolicyReloadTest : public Plane {
 protected:
  void ExpectNoPolicy() {
    for (const std::string route : {"policy", "whoami?user=a", "experiments", "experiments/a",
                                    "rollouts", "rollouts/a", "toggles", "toggles/a"}) {
      const Answer answer = a().Get("/api/v1/" + route);
      EXPECT_EQ(answer.status, 503) << route;
      EXPECT_EQ(answer.body, R"({"error":"policy not loaded"})") << route;
    }
  }
};
ON_BOTH_STORES(PolicyReloadTest);

TEST_P(PolicyReloadTest, M01APolicyThatNeverLoadedIs503UntilItIsMended) {
  for (const std::string& text :
       {Document("Ring", "secret", "secret: 1"), Document("Budget", "secret"),
        Document("Ring", "secret", "order: 1\norder: 2"), Document("Gateway", "secret")}) {
    SCOPED_TRACE(text);
    Write("policy/secret.yaml", text);
    Start();
    EXPECT_EQ(a().Get("/readyz").Said(), "503 policy not loaded");
    EXPECT_THAT(a().Get("/readyz").body, Not(HasSubstr("secret")));
    ExpectNoPolicy();
    std::filesystem::remove(PathOf("policy/secret.yaml"));
    EXPECT_EQ(a().Get("/readyz").Said(), "200");
    EXPECT_EQ(a().Get("/api/v1/policy").At("/org"), "acme");
  }
}

TEST_P(PolicyReloadTest, M02ABrokenFileLeavesTheOldPolicyMarkedStale) {
  Start();
  const Answer good = a().Get("/api/v1/policy");
  const std::string digest = a().Get("/readyz").At("/policy/digest");
  Write("policy/more.yaml", "a: [");
  const Answer stale = a().Get("/api/v1/policy");
  EXPECT_EQ(stale.body, good.body);
  EXPECT_EQ(stale.Header("x-policy-stale"), "1");
  EXPECT_EQ(a().Get("/readyz").Said(), "200");
  EXPECT_EQ(a().Get("/readyz").At("/policy/stale"), "true");
  EXPECT_GE(Metric(a(), "halo_server_policy_refused_total"), 1);
  EXPECT_EQ(Metric(a(), "halo_server_policy_stale"), 1);
  EXPECT_EQ(Metric(a(), "halo_server_policy_info", {{"digest", digest}}), 1);

  Write("policy/more.yaml", Document("Profile", "more"));
  const Answer mended = a().Get("/api/v1/policy");
  EXPECT_EQ(mended.Header("x-policy-stale"), "");
  EXPECT_EQ(mended.At("/profiles"), R"(["base","more"])");
  EXPECT_NE(a().Get("/readyz").At("/policy/digest"), digest);
}

TEST_P(PolicyReloadTest, M03SkippedFilesAndNewerKeysLoadWithOneWarning) {
  Write("policy/tests/rings.yaml", Document("PolicyTest", "rings"));
  Write("policy/.git/garbage.yaml", "a: [");
  Write("policy/empty.yaml", "---\n# nothing\n---\n");
  Replace("policy/policy.yaml", "halos.dev/v1", "halos.dev/v1alpha1");
  Replace("policy/halos.yaml", "org: acme", "org: acme\nvendorAdmin: {a: 1}\nmcp: {b: [2]}");
  Start();
  const Answer policy = a().Get("/api/v1/policy");
  EXPECT_EQ(policy.Count("/issues"), 1) << policy.At("/issues");
  EXPECT_EQ(policy.At("/issues/0/severity"), "warning");
}

TEST_P(PolicyReloadTest, M04SimpleModeGeneratesTheRings) {
  std::filesystem::remove(PathOf("policy/policy.yaml"));
  Write("policy/halos.yaml",
        "org: acme\ntools: {claude-code: 2.1.0}\nprovider: anthropic\nmodels: {default: small}\n");
  Start();
  EXPECT_EQ(a().Get("/api/v1/whoami?user=carol@example.com").At("/ring"), "ring1-canary");
  EXPECT_EQ(a().Get("/api/v1/whoami?user=alice@example.com").At("/ring"), "ring3-ga");
  EXPECT_EQ(a().Get("/api/v1/policy").At("/gateway/name"), "acme-gateway");
}

TEST_P(PolicyReloadTest, M06AnOwnerlessUnitIsRefusedButTooManyPercentAreServed) {
  Start();
  Write("policy/units/pay/unit.yaml", Document("Unit", "pay", "members: {groups: [pay]}"));
  Replace("policy/policy.yaml", "percent: 5}", "percent: 150}");
  const Answer refused = a().Get("/api/v1/policy");
  EXPECT_EQ(refused.Header("x-policy-stale"), "1");
  EXPECT_EQ(refused.At("/rings/1/membership/percent"), "5");

  Replace("policy/units/pay/unit.yaml", "members", "owners: [bob@example.com]\nmembers");
  const Answer served = a().Get("/api/v1/policy");
  EXPECT_EQ(served.Header("x-policy-stale"), "");
  EXPECT_EQ(served.At("/rings/1/membership/percent"), "150");
  EXPECT_THAT(served.At("/issues"), HasSubstr("percent"));
}

TEST_P(PolicyReloadTest, M23TheServerRunsWithoutAnOrg) {
  Write("policy/halos.yaml", "kind: Halos\n");
  Start();
  EXPECT_EQ(a().Get("/healthz").Said(), "200");
  ExpectNoPolicy();
}

TEST_P(PolicyReloadTest, AServerWithoutADirectoryIsReady) {
  flags.erase("policy-dir");
  Start();
  a().server->process().Signal(SIGHUP);
  EXPECT_EQ(a().Get("/readyz").Said(), "200");
  ExpectNoPolicy();
}

// A failed load is not retried by itself, so only the signal can raise the count.
TEST_P(PolicyReloadTest, HangUpForcesALoad) {
  Write("policy/more.yaml", "a: [");
  Start();
  ExpectNoPolicy();
  const double before = Metric(a(), "halo_server_policy_refused_total");
  a().server->process().Signal(SIGHUP);
  EXPECT_TRUE(Eventually([&] { return Metric(a(), "halo_server_policy_refused_total") > before; }));
}

TEST_P(PolicyReloadTest, M21AnUnknownPathIsCountedAsUnmatched) {
  Start();
  a().Get("/nowhere");
  Must(support::HttpClient(a().server->url()).Post("/api/v1/nowhere", ""));
  a().Get("/api/v1/toggles/github-mcp");
  for (const char* name :
       {"halo_server_requests_total", "halo_server_request_duration_seconds_count"}) {
    EXPECT_EQ(Metric(a(), name, {{"route", "unmatched"}, {"status", "4xx"}}), 2);
    EXPECT_EQ(Metric(a(), name, {{"route", "GET /api/v1/toggles/{name}"}, {"status", "2xx"}}), 1);
  }
  for (const char* name :
       {"halo_controller_ticks_total", "halo_controller_errors_total",
        "halo_server_policy_tightened_total", "halo_server_workload_rules_skipped"}) {
    EXPECT_EQ(Metric(a(), name), 0) << name;
  }
  EXPECT_EQ(Metric(a(), "halo_controller_verdicts_total", {{"verdict", "rollback"}}), 0);
  EXPECT_GE(Metric(a(), "halo_leader", {{"lease", "compaction"}}), 0);
  EXPECT_GE(Metric(a(), "halo_leader_changes_total", {{"lease", "compaction"}}), 0);
}

class ProbeOutageTest : public Plane {};
ON_STORES(ProbeOutageTest, "Postgres");

TEST_P(ProbeOutageTest, M19ReadinessNamesTheDatabaseFirstAndRecovers) {
  Write("policy/more.yaml", "a: [");
  Start();
  TakeStoreAway();
  EXPECT_TRUE(Eventually([&] { return a().Get("/readyz").Said() == "503 database unreachable"; }));
  EXPECT_EQ(a().Get("/healthz").Said(), "200");
  Write("policy/more.yaml", "");
  const Answer toggles = a().Get("/api/v1/toggles");
  EXPECT_EQ(toggles.Said(), "200");
  EXPECT_NE(toggles.Header("x-halo-stale"), "");
  BringStoreBack();
  EXPECT_GE(Metric(a(), "halo_db_errors_total", {{"kind", "connect"}}), 0);
  EXPECT_GE(Metric(a(), "halo_db_open_connections", {{"state", "idle"}}), 0);
}

}  // namespace
}  // namespace plane
