// `halo budget` and `halo scim`.

#include "tests/control_plane/commands/fixture.h"

namespace plane {
namespace {

TEST_P(CommandTest, BudgetStatusShowsSpendAgainstTheLimits) {
  Replace("policy/policy.yaml", "upstreams:", R"(budgets:
  - {name: all, scope: org, window: rolling, period: 24h, limitUSD: 100, limitTokens: 1000,
     action: warn}
  - {name: each, scope: user, window: rolling, period: 24h, limitUSD: 5, action: enforce}
upstreams:)");
  Start();
  const std::string usage = R"({"batch": "one", "records": [
      {"subject": "bob+ci@example.com", "usd": 5, "tokens": 990},
      {"subject": "carol@example.com", "usd": 1.25, "tokens": 9}]})";
  ASSERT_EQ(a().Post("/api/v1/gateway/budget/usage", usage, Bearer(kGatewayToken)).status, 200);
  a().Post("/api/v1/gateway/budget/check",
           R"({"subject": "carol@example.com", "reserve": {"usd": 2}})", Bearer(kGatewayToken));
  EXPECT_THAT(
      Halo("budget status"),
      Prints({"all org 24h", " 6.25 of 100.00 999 of 1000 99% warn 20",
              " 5.00 of 5.00 990 100% exhausted enforce", " (2.00 reserved) 9 25% enforce"}));
  EXPECT_EQ(Json("budget --budget each").Count("/budgets"), 2);
  EXPECT_EQ(Json("budget status --key user:bob+ci@example.com").At("/budgets/0/spentTokens"),
            "990");
  EXPECT_EQ(Halo("budget status --budget each --key org"), "0 no budget counters\n");
  EXPECT_THAT(Halo("budgets --limit 1"),
              Prints({"user:bob+ci", "1 of 3 shown", "--cursor=-used."}));
  EXPECT_THAT(Halo("budgets --limit 1 --cursor=" + Json("budgets --limit 1").At("/next")),
              Prints({"all org 24h"}));
  EXPECT_THAT(Halo("budget correct each --key user:bob+ci@example.com --usd 1 --reason typo"),
              Prints({"0 BUDGET", " 1.00 of 5.00 990 20% enforce"}));
  EXPECT_THAT(Halo("budget correct all --key org --reason typo"), StartsWith("2 error: give"));
  UseSession(kCarol);
  EXPECT_THAT(Halo("budget status"), StartsWith("1 error: the server answered 403"));
}

class ScimCommandTest : public CommandTest {
 protected:
  void SetUp() override {
    CommandTest::SetUp();
    const Answer made = Json("scim token");
    scim_token = made.At("/token");
    flags["scim-token-sha256-file"] = Write("hashes", made.At("/sha256"));
    Start();
  }

  // Returns the id of the new resource.
  std::string Provision(const std::string& type, const std::string& members) {
    const Answer created = a().Post(
        "/scim/v2/" + type + "s",
        R"({"schemas": ["urn:ietf:params:scim:schemas:core:2.0:)" + type + "\"], " + members + "}",
        Bearer(scim_token));
    EXPECT_EQ(created.status, 201) << created.body;
    return created.At("/id");
  }

  std::string scim_token;
};
ON_STORES(ScimCommandTest, "Files");

TEST_P(ScimCommandTest, TheCommandsShowWhatANewTokenHasProvisioned) {
  EXPECT_THAT(Halo("scim token"),
              testing::AllOf(Prints({"0 token ", "\nsha256 "}), Not(HasSubstr(scim_token))));
  EXPECT_EQ(Halo("scim users"), "0 no users\n");
  const std::string bob =
      Provision("User", R"("userName": "bob@example.com", "displayName": "Bob Ray")");
  Provision("User", R"("userName": "dan@example.com", "active": false)");
  Provision("Group", R"("displayName": "R&D / west", "members": [{"value": ")" + bob + "\"}]");
  EXPECT_THAT(Halo("scim status"),
              Prints({"enabled yes\nauthoritative no\nusers 2\nactive users 1\ngroups 1\n"}));
  EXPECT_EQ(Json("scim").At("/memberships"), "1");
  EXPECT_THAT(Halo("scim users"),
              Prints({"bob@example.com Bob Ray yes", "Z R&D / west\n", "dan@example.com - no"}));
  EXPECT_EQ(Json("scim users --active false").At("/users/0/userName"), "dan@example.com");
  EXPECT_EQ(Json("scim users --search 'ray bob'").Count("/users"), 1);
  EXPECT_EQ(Json("scim users --group 'R&D / west'").Count("/users"), 1);
  EXPECT_THAT(Halo("scim users --group east"), StartsWith("1 error: the server answered 404"));
  EXPECT_THAT(Halo("scim groups --search 'r&d'"), Prints({"R&D / west 1 20"}));
  EXPECT_EQ(Halo("scim groups --search east"), "0 no groups\n");
}

TEST_P(ScimCommandTest, AListHasAllPages) {
  for (int i = 1000; i <= 2000; ++i) {
    Provision("User", R"("userName": ")" + std::to_string(i) + "@example.com\"");
  }
  const Answer list = Json("scim users");
  EXPECT_EQ(list.Count("/users"), 1001);
  EXPECT_EQ(list.At("/users/1000/userName"), "2000@example.com");
}

}  // namespace
}  // namespace plane
