// These tests run against both OFREP and the check of proxies.

#include <set>

#include <absl/strings/str_format.h>

#include "engine/base/thread.h"
#include "tests/control_plane/enforcement/fixture.h"
#include "tests/control_plane/scim/calls.h"
#include "tests/support/seeded_random.h"

namespace plane::enforcement_cases {
namespace {

// It keeps its connection and checks no answer against OpenAPI, so it can ask very often.
Answer AskQuickly(support::HttpClient& client, const support::HttpRequest& request) {
  Answer answer{Must(client.Call(request)), {}};
  answer.json = api::ParseJson(answer.body).value.value_or(nullptr);
  return answer;
}

class EnforcementTest : public EnforcementPlane {
 protected:
  // Returns the outcome of the check, in which the proxy also names a user, and OFREP's status.
  std::string Both(const std::string& token) {
    return Check(ProxyLogin("somebody", Bearer(token))) + ", " +
           std::to_string(Evaluate("github-mcp", ContextOf(""), Bearer(token)).status);
  }
};
ON_STORES(EnforcementTest, "Files");

TEST_P(EnforcementTest, BothRoutesRefuseEveryCredentialThatHasEnded) {
  Start();
  const Device device = Enroll();
  const Device carols = Enroll(kCarol);
  const Answer service = NewServiceToken();
  const std::string token = service.At("/token");
  const std::string workload = Workload();
  const std::string agent = Agent(SessionValue(kAlice), "planner");
  EXPECT_EQ(Both(device.token), "200 alice@example.com ga, 200");
  EXPECT_EQ(Both(agent), "200 alice@example.com ga, 200");
  EXPECT_EQ(Both(workload), "200 workload:ci:acme/app canary, 200");
  EXPECT_THAT(Both(token), testing::StartsWith("200 " + service.At("/serviceToken/principal")));
  for (const std::string& bad : {token.substr(0, 25) + std::string(64, '0'), token.substr(0, 40),
                                 Resigned(workload, "{}", "other"), workload + "x",
                                 Resigned(workload, R"({"iat":1000,"nbf":1000,"exp":1900})")}) {
    EXPECT_EQ(Both(bad), "401, 401") << bad;
  }

  a().Post("/api/v1/devices/" + device.id + "/revoke", kBecause);
  a().Post("/api/v1/service-tokens/" + service.At("/serviceToken/id") + "/revoke", kBecause);
  Revoke("subject", "agent:planner");
  Revoke("jti", VerifiedClaims(workload).At("/jti"));
  Revoke("subject", kCarol);
  for (const std::string& revoked : {device.token, token, workload, agent, carols.token}) {
    EXPECT_EQ(Both(revoked), "403 revoked, 401") << revoked;
  }
  EXPECT_EQ(Check(ProxyLogin("CAROL@example.com")), "403 revoked");
  EXPECT_EQ(Both(Enroll(kCarol).token), "403 revoked, 401");

  const Device expiring = Enroll();
  Start(ClockOffBy("+100d"));
  EXPECT_EQ(Both(expiring.token), "401, 401");
}

TEST_P(EnforcementTest, TheDirectoryDecidesOnGroupsAndAccess) {
  flags["scim-token-sha256-file"] = Write("scim", api::TokenHash(kScimToken));
  flags["scim-authoritative"] = "";
  Start();
  const std::string alice = ProvisionUser(a(), kAlice);
  ProvisionUser(a(), kCarol);
  ProvisionGroup(a(), "platform", {alice});
  const auto ring_of = [this](const std::string& user, const std::string& group) {
    return Evaluate("github-mcp", ContextOf(user, {group})).At("/metadata/ring") + ", " +
           Check(ProxyLogin(user, {{"X-Halo-Groups", group}}));
  };
  EXPECT_EQ(ring_of(kAlice, "other"), "team, 200 alice@example.com team");
  EXPECT_EQ(ring_of(kCarol, "platform"), "canary, 200 carol@example.com canary");
  EXPECT_EQ(ring_of("stranger", "platform"), "ga, 403 inactive");
  EXPECT_EQ(a().Get("/api/v1/whoami?user=alice@example.com").At("/ring"), "team");
  EXPECT_EQ(
      a().Get("/api/v1/toggles/github-mcp?user=alice@example.com").At("/preview/subject/ring"),
      "team");
  EXPECT_EQ(a().Get("/api/v1/whoami?user=alice@example.com&groups=other").At("/ring"), "ga");
  const std::string device = Enroll().token;
  EXPECT_EQ(Both(device), "200 alice@example.com team, 200");
  ScimPatch(a(), "Users/" + alice, kDeactivate);
  EXPECT_EQ(Check(ProxyLogin(kAlice)), "403 inactive");
  EXPECT_THAT(Both(device), testing::MatchesRegex("403 .*, 401"));
}

TEST_P(EnforcementTest, WithoutItsPolicyNeitherRouteDecides) {
  Write("policy/policy.yaml", "kind: [");
  Start();
  EXPECT_EQ(a().Get(kCheckPath, ProxyLogin(kAlice)).Said(), "503 policy not loaded");
  EXPECT_EQ(Evaluate("", ContextOf(kAlice)).Said(), "503 policy not loaded");
  EXPECT_EQ(a().Get("/readyz/reads", {}).Said(), "503 policy not loaded");
}

TEST_P(EnforcementTest, BothRoutesAgreeWithWhoamiOnTenThousandUsers) {
  AddToPolicy(ExperimentText("narrow", "canary, team", 30) +
              ToggleText("mixed",
                         "default: true, rules: [{groups: [legal], effect: \"off\"}, "
                         "{rings: [canary]}, {percent: 30, effect: \"off\"}]"));
  Start();
  support::SeededRandom random;
  support::HttpClient client(a().server->url());
  const std::vector<std::string> group_lists[] = {{}, {"other"}, {"platform"}, {"legal"}};
  std::set<std::string> seen;
  for (int i = 0; i < 10'000; ++i) {
    const std::string user = (i % 2 == 0 ? "User" : "u") + std::to_string(random.NextU64());
    const std::vector<std::string>& groups = group_lists[random.Below(4)];
    const std::string group = groups.empty() ? "" : groups.front();
    const std::string query = absl::StrFormat("?user=%s&groups=%s", user, group);
    const std::string toggle = i % 3 == 0 ? "github-mcp" : "mixed";
    const Answer whoami = AskQuickly(client, {"GET", "/api/v1/whoami" + query, "", As(kAlice)});
    const Answer preview = AskQuickly(
        client, {"GET", absl::StrFormat("/api/v1/toggles/%s%s", toggle, query), "", As(kAlice)});
    const Answer check =
        AskQuickly(client, {"GET", kCheckPath, "", ProxyLogin(user, {{"X-Halo-Groups", group}})});
    const Answer all =
        AskQuickly(client, {"POST", kFlagsPath, ContextOf(user, groups), Bearer(kGatewayToken)});
    std::map<std::string, api::JsonValue> by_key;
    for (const api::JsonValue& flag : api::ListAt(all.json, "flags")) {
      by_key[api::TextAt(flag, "key")] = flag;
    }
    std::string variants;
    for (const api::JsonValue& assignment : api::ListAt(whoami.json, "assignments")) {
      const std::string name = api::TextAt(assignment, "experiment");
      const std::string variant = api::TextAt(assignment, "variant");
      ASSERT_EQ(api::TextAt(by_key.at(name), "variant"), variant) << query;
      variants += variant.empty() ? "" : absl::StrFormat(",%s=%s", name, variant);
      seen.insert(name + variant);
    }
    const std::string is_on = preview.At("/preview/decision/on");
    ASSERT_EQ("," + check.Header("x-halo-variants"), variants) << query;
    ASSERT_EQ(check.Header("x-halo-ring"), whoami.At("/ring")) << query;
    ASSERT_EQ(all.At("/flags/0/metadata/ring"), whoami.At("/ring")) << query;
    ASSERT_EQ(api::CanonicalJson(api::ValueAt(by_key.at(toggle), "value")), is_on) << query;
    seen.insert({whoami.At("/ring"), toggle + is_on});
  }
  // Three rings, both values of both toggles, four variants, and a user outside an experiment.
  EXPECT_EQ(seen.size(), 12U);
}

class EnforcementReplicasTest : public EnforcementPlane {
 protected:
  // Makes 1,250 changes on a(), and asks b() after each. Its experiment is `eLANE`.
  void ChangeAndAsk(const std::string& lane) {
    support::HttpClient writer(a().server->url());
    support::HttpClient reader(b().server->url());
    const auto write = [&](const std::string& path, const std::string& body = kBecause) {
      const Answer answer = AskQuickly(writer, {"POST", "/api/v1/" + path, body, As(kAlice)});
      EXPECT_LT(answer.status, 300) << path << answer.body;
      return answer;
    };
    const auto evaluate = [&](const std::string& token = kGatewayToken) {
      const std::string path = absl::StrFormat("%s/e%s", kFlagsPath, lane);
      return FlagOutcome(AskQuickly(reader, {"POST", path, ContextOf(kAlice), Bearer(token)}));
    };
    for (int i = 0; i < 1250 && !HasFailure(); ++i) {
      // The first question brings the replica up to date, so the routes take turns at it.
      const auto ask = [i](const auto& one, const auto& other) {
        i / 2 % 2 == 0 ? (one(), other()) : (other(), one());
      };
      const bool kills = i % 2 == 0;
      if (i % 50 >= 48) {
        const Answer made = write("service-tokens", R"({"name":"app","role":"viewer"})");
        const HttpHeaders headers = ViaProxy(Bearer(made.At("/token")));
        EXPECT_EQ(Must(reader.Get(kCheckPath, headers)).status, 200);
        write("service-tokens/" + made.At("/serviceToken/id") + "/revoke");
        ask([&] { EXPECT_EQ(CheckOutcome(Must(reader.Get(kCheckPath, headers))), "403 revoked"); },
            [&] { EXPECT_EQ(evaluate(made.At("/token")), "401"); });
        continue;
      }
      write("experiments/e" + lane + (kills ? "/kill" : "/unkill"));
      ask([&] { EXPECT_EQ(evaluate(), kills ? "old killed" : "new SPLIT"); },
          [&] {
            EXPECT_THAT(Must(reader.Get(kCheckPath, ProxyLogin(kAlice))).Header("x-halo-variants"),
                        HasSubstr("e" + lane + (kills ? "=old" : "=new")));
          });
    }
  }
};
ON_STORES(EnforcementReplicasTest, "Postgres");

TEST_P(EnforcementReplicasTest, TenThousandKillsAndRevocationsHoldAtOnceOnAnotherReplica) {
  const std::string lanes = "01234567";
  std::string documents;
  for (const char lane : lanes) {
    documents += ExperimentText({'e', lane}, "ga", 0);
  }
  AddToPolicy(documents);
  StartTwo();
  std::vector<engine::Thread> threads;
  threads.reserve(lanes.size());
  for (const char lane : lanes) {
    threads.emplace_back("lane", [this, lane] { EXPECT_NO_THROW(ChangeAndAsk({lane})); });
  }
}

TEST_P(EnforcementReplicasTest, WithoutTheStoreEveryCallerGets503) {
  Start();
  const std::vector<HttpHeaders> callers = {Bearer(kGatewayToken), Bearer(Enroll().token),
                                            Bearer(NewServiceToken().At("/token")),
                                            Bearer(Workload()), Session(kAlice)};
  const std::string tag = Evaluate("", ContextOf(kAlice)).Header("etag");
  TakeStoreAway();
  for (const HttpHeaders& caller : callers) {
    EXPECT_EQ(Evaluate("github-mcp", ContextOf(kAlice), caller).status, 503);
    EXPECT_EQ(Evaluate("", ContextOf(kAlice), {caller[0], {"If-None-Match", tag}}).status, 503);
    EXPECT_EQ(Check(ProxyLogin(kAlice, caller)), "503");
  }
  BringStoreBack();
  EXPECT_TRUE(Eventually([this] { return Check(ProxyLogin(kAlice)).starts_with("200"); }));
}

}  // namespace
}  // namespace plane::enforcement_cases
