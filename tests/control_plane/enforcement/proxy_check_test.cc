// Forward authentication. tests/outside and tests/deploy run real proxies against it.

#include <cmath>

#include <re2/re2.h>

#include "api/identity/secrets.h"
#include "tests/control_plane/enforcement/fixture.h"

namespace plane::enforcement_cases {
namespace {

class ProxyCheckTest : public EnforcementPlane {};
ON_STORES(ProxyCheckTest, "Postgres");

constexpr char kAlicePasses[] = "200 alice@example.com ga";

TEST_P(ProxyCheckTest, ItTakesAnyRequestButOnlyWithTheProxysToken) {
  flags["log-level"] = "info";
  flags["log-masking-sensitive-headers"] = "Cookie";
  Start();
  support::HttpClient client(a().server->url());
  const HttpHeaders headers =
      ProxyLogin(kAlice, {{"Sec-Fetch-Site", "cross-site"}, {"X-Halo-Reason", "%"}});
  for (const char* method : {"GET", "HEAD", "POST", "OPTIONS", "DELETE", "PROPFIND"}) {
    for (const std::string rest : {"", "/", "//a/../b%ff?%=", "?dryRun=All&freshness=cached"}) {
      const auto answer = Must(client.Call({method, kCheckPath + rest, "", headers}));
      EXPECT_EQ(CheckOutcome(answer), kAlicePasses) << method << " " << rest;
      EXPECT_EQ(answer.body, "");
    }
  }
  EXPECT_EQ(CheckOutcome(Must(client.Post(kCheckPath, "{", headers))), kAlicePasses);
  EXPECT_EQ(Must(client.Get(std::string(kCheckPath) + "s", headers)).status, 404);
  EXPECT_EQ(a().Get(kCheckPath, {Bearer(kGatewayToken)[0], {"X-Halo-Subject", kAlice}}).Said(),
            "401 X-Halo-Gateway-Token is missing or wrong");
  Must(client.Get(std::string(kCheckPath) + "/reset/s3cret",
                  ProxyLogin(kAlice, {{"X-Forwarded-Uri", "/?code=s3cret"}})));
  EXPECT_EQ(Evaluate("", ContextOf(kAlice), {{"X-API-Key", kGatewayToken}}).status, 200);
  Must(a().server->Stop());
  EXPECT_THAT(a().server->process().Stderr(), Not(HasSubstr("s3cret")));
  EXPECT_THAT(a().server->process().Stderr(), HasSubstr("X-Halo-Gateway-Token"));
  EXPECT_THAT(a().server->process().Stderr(), Not(HasSubstr(kGatewayToken)));

  const std::string own = "0b1f6e9c47d2a8530e7b94c1ad368f52";
  flags["gateway-check-token-file"] = Write("check-token", own);
  Start();
  EXPECT_EQ(Check(ProxyLogin(kAlice)), "401");
  EXPECT_EQ(Check({{"X-Halo-Gateway-Token", own}, {"X-Halo-Subject", kAlice}}), kAlicePasses);
}

TEST_P(ProxyCheckTest, TheProxyNamesOneUser) {
  Start();
  EXPECT_EQ(Check(ProxyLogin(kAlice, {{"X-Halo-Groups", "a,b"}, {"X-Halo-Groups", "platform"}})),
            "200 alice@example.com team");
  EXPECT_EQ(Check(ProxyLogin(kAlice, Bearer(CiToken()))), kAlicePasses);
  EXPECT_EQ(Check(ProxyLogin(kAlice, {{"Authorization", "Basic YTpi"}})), kAlicePasses);
  const HttpHeaders device = Bearer(Enroll().token);
  EXPECT_EQ(Check(ProxyLogin(kCarol, {device[0], {"X-Halo-Groups", "platform"}})), kAlicePasses);
  // More than ten failures of clients do not block the proxy, whose address they share.
  for (int i = 0; i < 2; ++i) {
    for (const HttpHeaders& nobody :
         {ViaProxy(), ViaProxy(Bearer("other")), ViaProxy(Session(kAlice)), ProxyLogin(""),
          ProxyLogin("\xff"), ProxyLogin(std::string(257, 'a')),
          ProxyLogin("service-account:a:0123456789abcdef"),
          ProxyLogin(kAlice, {{"X-Halo-Subject", kCarol}}),
          ViaProxy({device[0], Bearer("other")[0]})}) {
      EXPECT_EQ(Check(nobody), "401") << nobody.front().second;
    }
  }
}

TEST_P(ProxyCheckTest, PostureCountsWhereTheRingEnforcesIt) {
  for (const std::string order : {"order: 1", "order: 2"}) {
    Replace("policy/policy.yaml", order, order + "\nposture: enforce");
  }
  Start();
  const auto report = [this](const Device& device, const std::string& drift) {
    ASSERT_LT(a().Post("/api/v1/fleet/report", R"({"hostname":"h","drift":[)" + drift + "]}",
                       Bearer(device.token))
                  .status,
              300);
  };
  EXPECT_EQ(Check(ProxyLogin(kCarol, {{"X-Halo-Groups", "platform"}})),
            "200 carol@example.com team");
  EXPECT_EQ(Check(ViaProxy(Bearer(Workload()))), "200 workload:ci:acme/app canary");
  EXPECT_EQ(Check(ProxyLogin(kAlice)), "403 posture");
  EXPECT_EQ(Check(ViaProxy(Bearer(Agent(SessionValue(kAlice), "planner")))), "403 posture");
  const Device device = Enroll();
  report(device, "");
  // The release registry does not answer.
  EXPECT_EQ(Check(ProxyLogin(kAlice)), "503");
  portal.erase("registry");
  Start();
  EXPECT_EQ(Check(ProxyLogin(kAlice)), kAlicePasses);
  report(device, R"("settings.json")");
  EXPECT_EQ(a().Get(kCheckPath, ViaProxy(Bearer(device.token))).Said(),
            "403 device h reported drift in settings.json");
}

TEST_P(ProxyCheckTest, AnEnforcedBudgetStopsItsUserAndAloneCostsQueries) {
  Replace("policy/policy.yaml", "models:", R"(budgets:
  - {name: soft, scope: user, window: month, limitUSD: 1, action: warn}
  - {name: hard, scope: user, rings: [canary], window: month, limitUSD: 2, action: enforce}
models:)");
  Start();
  const auto spend = [this](const std::string& user, const std::string& ring) {
    const api::JsonObject record{{"subject", user}, {"ring", ring}, {"usd", 1}};
    const api::JsonObject batch{{"batch", api::RandomToken()}, {"records", api::JsonArray{record}}};
    a().Post("/api/v1/gateway/budget/usage", api::CanonicalJson(batch), Bearer(kGatewayToken));
  };
  spend(kAlice, "ga");
  spend(kCarol, "canary");
  EXPECT_EQ(Check(ProxyLogin(kCarol)), "200 carol@example.com canary");
  spend(kCarol, "canary");
  EXPECT_EQ(Check(ProxyLogin(kCarol)), "403 budget");

  // Returns the statements that a request causes, rounded; heartbeats add a few to the total.
  const auto statements_of = [this](const support::HttpRequest& request) {
    support::HttpClient client(a().server->url());
    const auto total = [&client] {
      const std::string metrics = Must(client.Get("/metrics", support::HaloServer::Admin())).body;
      re2::StringPiece rest(metrics);
      double sum = 0;
      for (double count = 0; RE2::FindAndConsume(
               &rest, R"(hyperfleet_db_query_duration_seconds_count\S* (\S+))", &count);) {
        sum += count;
      }
      return sum;
    };
    constexpr int kRequests = 400;
    const double before = total();
    for (int i = 0; i < kRequests; ++i) {
      EXPECT_LT(Must(client.Call(request)).status, 500);
    }
    return std::lround((total() - before) / kRequests);
  };
  const auto of_get = statements_of({"GET", "/api/v1/killswitch", "", As(kAlice)});
  EXPECT_EQ(of_get, 1);
  EXPECT_EQ(statements_of({"GET", kCheckPath, "", ViaProxy(Bearer(Enroll().token))}), of_get);
  EXPECT_EQ(statements_of(
                {"POST", kFlagsPath, ContextOf(kCarol), Bearer(NewServiceToken().At("/token"))}),
            of_get);
  EXPECT_GT(statements_of({"GET", kCheckPath, "", ProxyLogin(kCarol)}), of_get);
}

}  // namespace
}  // namespace plane::enforcement_cases
