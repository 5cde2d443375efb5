// Which routes a service token opens.

#include <set>

#include "api/access/service_account.h"
#include "api/common/json_path.h"
#include "api/control/people/claims.h"
#include "engine/base/bytes.h"
#include "tests/control_plane/service_tokens/fixture.h"
#include "tests/support/key_server.h"
#include "tests/support/token_key.h"

namespace plane::service_token_cases {
namespace {

constexpr char kNoPerson[] = "403 a service token cannot do this; log in as a person";

// A token may make these changes if its role allows them. Every other change needs a person.
const std::set<std::string>& ChangesOpenToTokens() {
  static const std::set<std::string> paths = {"/api/v1/kinds/{kind}",
                                              "/api/v1/budgets/{name}/correct",
                                              "/api/v1/devices/{id}/revoke",
                                              "/api/v1/experiments/{name}/kill",
                                              "/api/v1/experiments/{name}/status",
                                              "/api/v1/experiments/{name}/unkill",
                                              "/api/v1/freeze",
                                              "/api/v1/leases/{name}",
                                              "/api/v1/recovery/dismiss",
                                              "/api/v1/revocations",
                                              "/api/v1/service-tokens/{id}/revoke",
                                              "/api/v1/toggles/{name}/kill",
                                              "/api/v1/toggles/{name}/propose",
                                              "/api/v1/toggles/{name}/unkill",
                                              "/api/v1/undo",
                                              "/api/v1/users/{id}/revoke-sessions"};
  return paths;
}

struct DocumentedRoute {
  std::string pattern;
  support::HttpRequest request;
  bool is_for_people = false;
};

// Returns the routes that need a credential. Streams of events are asked for their head alone.
std::vector<DocumentedRoute> GuardedRoutesOf(const Replica& replica) {
  std::vector<DocumentedRoute> routes;
  const Answer document = replica.Get("/api/v1/openapi.json");
  for (const auto& item : api::MapAt(document.json, "paths")) {
    std::string path(item.key());
    for (auto at = path.find('{'); at != std::string::npos; at = path.find('{')) {
      path.replace(at, path.find('}') + 1 - at, "x");
    }
    for (const auto& [name, method] : HttpHeaders{{"get", "GET"},
                                                  {"post", "POST"},
                                                  {"put", "PUT"},
                                                  {"patch", "PATCH"},
                                                  {"delete", "DELETE"}}) {
      const api::JsonValue& operation = api::ValueAt(item.value(), name);
      const std::string security = api::CanonicalJson(api::ValueAt(operation, "security"));
      const bool is_stream =
          api::CanonicalJson(operation).find("text/event-stream") != std::string::npos;
      // A token may evaluate flags for any user, which a session may not.
      if (!operation.is_null() && security != "[]" && !path.starts_with("/ofrep/")) {
        routes.push_back({std::string(item.key()),
                          {is_stream ? "HEAD" : method, path},
                          security == "null" || security.find("operator") != std::string::npos ||
                              security.find("session") != std::string::npos});
      }
    }
  }
  return routes;
}

// Returns the status, and the error of a 403.
std::string VerdictOn(const Replica& replica, support::HttpRequest request, HttpHeaders caller) {
  request.headers = std::move(caller);
  const auto answer = Must(support::HttpClient(replica.server->url()).Call(request));
  const std::string error =
      api::TextAt(api::ParseJson(answer.body).value.value_or(nullptr), "error");
  return std::to_string(answer.status) + (answer.status == 403 ? " " + error : "");
}

TEST_P(ServiceTokenTest, OnEveryRouteATokenIsASessionOfItsRoleButNoPerson) {
  flags["workload-key-file"] = Write("workload.pem", PrivateKeyPem("workload"));
  Start();
  const std::vector<DocumentedRoute> routes = GuardedRoutesOf(a());
  ASSERT_GT(routes.size(), 80U);
  for (const std::string role : {"viewer", "operator", "approver", "auditor", "admin"}) {
    const HttpHeaders token = Bearer(Make(role));
    for (const auto& [pattern, request, is_for_people] : routes) {
      SCOPED_TRACE(testing::Message() << role << " " << request.method << " " << pattern);
      const std::string got = VerdictOn(a(), request, token);
      if (!is_for_people) {
        EXPECT_THAT(got, StartsWith("4"));
        continue;
      }
      const std::string session = VerdictOn(a(), request, Session(kCarol, {role + "s"}));
      const bool is_change = request.method != "GET" && request.method != "HEAD";
      const bool needs_person = (is_change || pattern == "/api/v1/users/erase/{id}") &&
                                !ChangesOpenToTokens().contains(pattern) &&
                                !session.ends_with("permission required");
      EXPECT_EQ(got, needs_person ? kNoPerson : session);
    }
  }
  const Answer denial =
      a().Get("/api/v1/audit?action=authz.deny&target=/api/v1/login-links&limit=1");
  EXPECT_THAT(denial.At("/entries/0/actor"), StartsWith("service-account:bot:"));
  EXPECT_EQ(denial.At("/entries/0/details/need"), "person");
}

TEST_P(ServiceTokenTest, ATokenBuysNoOtherCredential) {
  flags["workload-key-file"] = Write("workload.pem", PrivateKeyPem("workload"));
  Replace("policy/halos.yaml", "selfService:", "agents: {actors: [{name: planner}]}\nselfService:");
  Start();
  const std::string token = Make("admin");
  const std::string body = R"({"token":")" + token + "\"}";
  EXPECT_EQ(Order("next", "viewer", "", Bearer(token)).Said(), kNoPerson);
  EXPECT_EQ(a().Post("/auth/token", body, Bearer(token)).Said(), "401 invalid token");
  EXPECT_EQ(a().Post("/api/v1/enroll", body, Bearer(token)).status, 401);
  const auto delegate = [&](const std::string& type, const std::string& parent) {
    return a().Post("/oauth/token",
                    "grant_type=urn:ietf:params:oauth:grant-type:token-exchange&actor_id=planner"
                    "&actor_harness=codex&subject_token_type=urn:" +
                        type + "&subject_token=" + parent,
                    {Bearer(token)[0], {"Content-Type", "application/x-www-form-urlencoded"}});
  };
  constexpr char kSession[] = "halos:params:oauth:token-type:session";
  EXPECT_EQ(delegate(kSession, SessionValue(kAlice)).Said(), "200");
  for (const char* type : {kSession, "ietf:params:oauth:token-type:access_token"}) {
    EXPECT_EQ(delegate(type, token).Said(), "400 invalid_grant");
  }
}

TEST_P(ServiceTokenTest, ATokenThatFailsIsNeverAnonymous) {
  flags.insert(
      {{"server-jwt-enabled", "false"}, {"dev-insecure-user", "dev"}, {"dev-insecure-admin", ""}});
  Start();
  const std::string token = Order("ci", "viewer", "", {}).At("/token");
  EXPECT_EQ(a().Post(kClusters, ClusterNamed("first"), {}).status, 201);
  EXPECT_EQ(a().Get(kClusters, Bearer(token)).At("/total"), "1");
  EXPECT_EQ(a().Post(kClusters, ClusterNamed("second"), Bearer(token)).status, 403);
  EXPECT_EQ(a().Get(kTokens, Bearer(token)).status, 403);
  int address = 0;
  for (const HttpHeaders& wrong :
       std::vector<HttpHeaders>{Bearer("halo_sat_"),
                                Bearer(token.substr(0, 88)),
                                Bearer(token + "0"),
                                Bearer("\"" + token + "\""),
                                Bearer(token.substr(0, 25) + std::string(64, '0')),
                                Bearer("halo_sat_" + std::string(80, '0')),
                                {{"Authorization", token}},
                                {Bearer("other")[0], Bearer(token)[0]}}) {
    const HttpHeaders headers = From("192.0.2." + std::to_string(++address), wrong);
    EXPECT_EQ(a().Get(kClusters, headers).status, 401) << address;
    EXPECT_EQ(a().Post(kClusters, ClusterNamed("third"), headers).status, 401) << address;
    EXPECT_EQ(a().Get("/api/v1/me", headers).status, 401) << address;
  }
  const std::string copied =
      "halo_sat_" + engine::ToHex("a token that was copied to the operators");
  Replace("admins", As(kCarol)[0].second.substr(7), copied);
  EXPECT_TRUE(Eventually([&] { return a().Get(kTokens, Bearer(copied)).status == 200; }));
}

TEST_P(ServiceTokenTest, AnAdapterReportsForAllTenantsBesideAnIssuer) {
  const auto key = support::TokenKey::Make("ES256", "k");
  const support::KeyServer issuer(support::KeySetText({&key}));
  flags = {{"trusted-proxy-cidrs", "127.0.0.1"},
           {"config", Write("config.yaml", "server:\n  jwt: {configs: [{issuer_url: '" +
                                               issuer.issuer() + "', jwk_cert_url: '" +
                                               issuer.url() + R"(', any_audience: true}]}
  tenant:
    enabled: true
    system_header: X-System
    dimensions: [{header: X-Org, key: org, required: true}]
)")}};
  portal.clear();
  Start();
  const std::string adapter = Make("admin");
  const HttpHeaders viewer = Bearer(Make("viewer"));
  const auto create = [this](const std::string& token, const std::string& org) {
    return a().Post(kClusters, ClusterNamed("first"), {Bearer(token)[0], {"X-Org", org}});
  };
  const auto jwt_of = [&](const std::string& user) {
    return key.Token(R"({"exp":4102444800,"iss":")" + issuer.issuer() + R"(","email":")" + user +
                     "\"}");
  };
  const std::string href = create(jwt_of(kAlice), "a").At("/href");
  EXPECT_EQ(create(jwt_of("Service-Account:bot:" + IdOf(adapter)), "c").status, 401);
  EXPECT_EQ(a().Post(kClusters, ClusterNamed("first"), Bearer(adapter)).status, 403);
  const Answer own = create(adapter, "b");
  EXPECT_EQ(own.At("/created_by"), "service-account:bot:" + IdOf(adapter));
  EXPECT_EQ(own.At("/tenancy/org"), "b");
  EXPECT_EQ(a().Get(kClusters, viewer).At("/total"), "2");
  EXPECT_EQ(a().Get(kClusters, {viewer[0], {"X-Org", "b"}}).At("/total"), "1");
  EXPECT_EQ(a().Get(href, {viewer[0], {"X-Org", "b"}}).status, 404);
  EXPECT_EQ(a().Get(kClusters, {viewer[0], {"X-System", "true"}}).At("/total"), "2");
  EXPECT_EQ(a().Get(kClusters, Bearer(Make("auditor"))).status, 403);

  const std::string report = R"({"adapter":"dns","observed_generation":1,"conditions":[
      {"type":"Available","status":"True"},{"type":"Applied","status":"True"},
      {"type":"Health","status":"True"}]})";
  EXPECT_EQ(a().Call({"PUT", href + "/statuses", report, viewer}).At("/detail"),
            "admin permission required");
  EXPECT_EQ(a().Call({"PUT", href + "/statuses", report, Bearer(adapter)}).status, 201);
  EXPECT_EQ(a().Get(href + "/statuses", viewer).At("/items/0/adapter"), "dns");
  EXPECT_EQ(create(jwt_of("service-account:sentinel"), "d").At("/created_by"),
            "service-account:sentinel");
}

TEST(ServiceAccountTest, NoLoginHasTheIdOfAToken) {
  api::policy::Identity identity;
  identity.user_claim = "sub";
  const auto may_log_in = [&identity](const char* id) {
    return api::UserInClaims(api::JsonObject{{"sub", id}}, identity).ok();
  };
  EXPECT_FALSE(may_log_in("service-account:ci:0123456789abcdef"));
  EXPECT_FALSE(may_log_in(" Service-Account:a:b:0123456789ABCDEF "));
  for (const char* other :
       {"service-account:", "service-account:ci", "service-account:ns:dns",
        "service-account:0123456789abcdef", "service-account:ci:0123456789abcde",
        "service-account:ci:0123456789abcdef0"}) {
    EXPECT_TRUE(may_log_in(other)) << other;
  }
  EXPECT_TRUE(may_log_in("service-account-ci"));
  EXPECT_FALSE(api::IsServiceAccount("system:serviceaccount:default:dns"));
}

}  // namespace
}  // namespace plane::service_token_cases
