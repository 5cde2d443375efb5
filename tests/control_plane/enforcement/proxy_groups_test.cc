// The user and the groups that a proxy names, or leaves out.

#include "api/common/quoting.h"
#include "api/identity/secrets.h"
#include "tests/control_plane/enforcement/fixture.h"
#include "tests/control_plane/scim/calls.h"

namespace plane::enforcement_cases {
namespace {

constexpr char kInDefaultRing[] = "200 alice@example.com ga";

class ProxyGroupsTest : public EnforcementPlane {
 protected:
  void SetUp() override {
    EnforcementPlane::SetUp();
    portal.erase("registry");
    flags["scim-token-sha256-file"] = Write("scim", api::TokenHash(kScimToken));
  }
  // The group `platform` leads to the ring of order 0, and `ga` has order 2.
  void EnforcePosture(const std::string& order) {
    Replace("policy/policy.yaml", "order: " + order, "order: " + order + "\nposture: enforce");
  }
  Device EnrollWith(const std::vector<std::string>& groups) {
    const Answer launch = a().Post("/api/v1/me/enrollments", "{}", Session(kAlice, groups));
    const api::JsonObject body{{"token", launch.At("/token")}, {"withoutAgent", true}};
    return DeviceIn(a().Post("/api/v1/enroll", api::CanonicalJson(body), {}));
  }
  std::string CheckWith(const std::string& groups) {
    return Check(ProxyLogin(kAlice, {{"X-Halo-Groups", groups}}));
  }
};
ON_STORES(ProxyGroupsTest, "Files");

TEST_P(ProxyGroupsTest, GroupsOfDevicesRestrictWhenTheProxySendsNone) {
  EnforcePosture("0");
  Start();
  EXPECT_EQ(Check(ProxyLogin(kAlice)), kInDefaultRing);
  const Device first = EnrollWith({"platform"});
  EXPECT_EQ(Check(ProxyLogin("ALICE@example.com")), "403 posture");
  EXPECT_EQ(CheckWith(""), "403 posture");
  EXPECT_EQ(CheckWith("other"), kInDefaultRing);
  a().Post("/api/v1/fleet/report", R"({"hostname":"h"})", Bearer(first.token));
  EXPECT_EQ(Check(ProxyLogin(kAlice)), kInDefaultRing);
  a().Post("/api/v1/devices/" + first.id + "/revoke", kBecause);
  EXPECT_EQ(Check(ProxyLogin(kAlice)), "403 posture");

  const Device second = EnrollWith({"platform"});
  const Device third = EnrollWith({});
  EXPECT_EQ(Check(ProxyLogin(kAlice)), "403 posture");
  EXPECT_EQ(Check(ViaProxy(Bearer(third.token))), kInDefaultRing);
  a().Post("/api/v1/devices/" + second.id + "/revoke", kBecause);
  EXPECT_EQ(Check(ProxyLogin(kAlice)), kInDefaultRing);
}

TEST_P(ProxyGroupsTest, GroupsOfTheDirectoryRestrictWhenTheProxySendsNone) {
  EnforcePosture("0");
  Start();
  ProvisionGroup(a(), "platform", {ProvisionUser(a(), kAlice)});
  EXPECT_EQ(Check(ProxyLogin(kAlice)), "403 posture");
  EXPECT_EQ(CheckWith("other"), kInDefaultRing);
  EXPECT_EQ(Check(ProxyLogin(kCarol)), "200 carol@example.com canary");
}

TEST_P(ProxyGroupsTest, StoredGroupsLiftNoRestriction) {
  EnforcePosture("2");
  Start();
  EnrollWith({"platform"});
  EXPECT_EQ(Check(ProxyLogin(kAlice)), "403 posture");
  EXPECT_EQ(CheckWith("platform"), "200 alice@example.com team");
}

TEST_P(ProxyGroupsTest, BudgetOfAGroupStopsItsMembers) {
  Replace("policy/policy.yaml", "models:", R"(budgets:
  - {name: hard, scope: group, groups: [sales], window: month, limitUSD: 1, action: enforce}
models:)");
  Start();
  EnrollWith({"sales"});
  std::string many;
  for (int i = 0; i < 2000; ++i) {
    many += "team-" + std::to_string(i) + ",";
  }
  EXPECT_EQ(Check(ProxyLogin(kAlice)), kInDefaultRing);
  const api::JsonObject record{
      {"subject", kCarol}, {"groups", api::JsonArray{"sales"}}, {"usd", 1}};
  const api::JsonObject batch{{"batch", api::RandomToken()}, {"records", api::JsonArray{record}}};
  a().Post("/api/v1/gateway/budget/usage", api::CanonicalJson(batch), Bearer(kGatewayToken));
  EXPECT_EQ(Check(ProxyLogin(kAlice)), "403 budget");
  EXPECT_EQ(CheckWith(many + "sales"), "403 budget");
  EXPECT_EQ(CheckWith(many), kInDefaultRing);

  flags["scim-authoritative"] = "";
  Start();
  ProvisionUser(a(), kAlice);
  EXPECT_EQ(Check(ProxyLogin(kAlice)), kInDefaultRing);
}

TEST_P(ProxyGroupsTest, HeaderHidesNoGroup) {
  EnforcePosture("0");
  Replace("policy/policy.yaml", "[platform]", "[platform, 'CN=a,DC=x', tier=1, 'b, c=d']");
  Start();
  for (const char* line : {"platform,env=prod", "env=prod, platform", "CN=a,DC=x", "b, c=d",
                           "CN=b,DC=x,CN=a,DC=x", "other, CN=a,DC=x", "env=prod,tier=1"}) {
    EXPECT_EQ(CheckWith(line), "403 posture") << line;
  }
  for (const char* line : {R"(CN=b\,platform,DC=x)", "CN=a,DC=xy", "env=prod,subtier=1"}) {
    EXPECT_EQ(CheckWith(line), kInDefaultRing) << line;
  }
}

TEST_P(ProxyGroupsTest, OnlyAnLdapNameStaysWhole) {
  Start();
  const auto groups_in = [this](const std::string& text) {
    return a().Get("/api/v1/whoami?user=a&groups=" + api::PercentEncode(text));
  };
  for (const char* name :
       {"CN=Admins,OU=Groups", "CN=Admins, OU=Groups", R"(CN=Doe\, J,DC=com)", "team=a+b=c,o=x",
        R"(team=\23é\2C,x-y=)", "1.3.6=#04ab,o=x", R"(CN="Doe, J",DC=com)", "cn=C++,dc=com"}) {
    EXPECT_EQ(groups_in(name).At("/groups/0"), name);
  }
  for (const char* list : {"admins, team=x", "CN=a,b", "team=a, env=b", "a b=c,d=e", R"(a=\z,b=c)",
                           "a=#z,b=c", "a=b,c=d,", "=a,b=c"}) {
    EXPECT_EQ(groups_in(list).Count("/groups"), 2) << list;
  }
}

TEST_P(ProxyGroupsTest, IgnoresBothHeadersWithoutTrust) {
  flags.erase("gateway-trust-subject");
  Start();
  EXPECT_THAT(a().Get(kCheckPath, ProxyLogin(kAlice)).Said(),
              testing::MatchesRegex("401 .*--gateway-trust-subject"));
  EXPECT_EQ(Check(ProxyLogin(kAlice, Bearer("unknown"))), "401");
  const HttpHeaders claims = {
      Bearer(EnrollWith({}).token)[0], {"X-Halo-Groups", "platform"}, {"X-Halo-Subject", kCarol}};
  EXPECT_EQ(Check(ProxyLogin(kCarol, claims)), kInDefaultRing);
}

TEST_P(ProxyGroupsTest, AReplicaWithoutTheFlagObeysAStoredDirectory) {
  Start();
  ScimPatch(a(), "Users/" + ProvisionUser(a(), kAlice), kDeactivate);
  flags.erase("scim-token-sha256-file");
  Start();
  EXPECT_EQ(Check(ProxyLogin(kAlice)), "403 inactive");
  EXPECT_EQ(Check(ProxyLogin(kCarol)), "200 carol@example.com canary");
  Start({"HALO_SCIM=false"});
  EXPECT_EQ(Check(ProxyLogin(kAlice)), kInDefaultRing);
}

TEST_P(ProxyGroupsTest, ADirectoryStaysAuthoritativeUntilThatIsTurnedOff) {
  const auto start_with = [this](const std::string& value) {
    const auto documents = [this] { return a().Get("/api/v1/streams/documents/records").body; };
    const std::string before = documents();
    Start({"HALO_SCIM_AUTHORITATIVE=" + value});
    ASSERT_TRUE(Eventually([&] { return documents() != before; }));
  };
  Start();
  ProvisionUser(a(), kAlice);
  start_with("true");
  Start();
  EXPECT_EQ(Check(ProxyLogin(kCarol)), "403 inactive");
  EXPECT_EQ(a().Get("/api/v1/directory").At("/authoritative"), "true");
  start_with("false");
  Start();
  EXPECT_EQ(Check(ProxyLogin(kCarol)), "200 carol@example.com canary");
}

TEST_P(ProxyGroupsTest, ADeletedUserStaysRefusedUntilSheIsProvisionedAgain) {
  Start();
  const std::string user = "Users/" + ProvisionUser(a(), kCarol);
  Scim(a(), "PUT", user, R"({"userName":"Alice@example.com"})");
  ScimPatch(a(), user, kDeactivate);
  EXPECT_EQ(Scim(a(), "DELETE", user).status, 204);
  Start();
  EXPECT_EQ(Check(ProxyLogin(kAlice)), "403 inactive");
  EXPECT_EQ(Check(ProxyLogin(kCarol)), "403 inactive");
  EXPECT_EQ(a().Get("/api/v1/directory").At("/memberships"), "0");
  ProvisionUser(a(), kAlice);
  EXPECT_EQ(Check(ProxyLogin(kAlice)), kInDefaultRing);
}

}  // namespace
}  // namespace plane::enforcement_cases
