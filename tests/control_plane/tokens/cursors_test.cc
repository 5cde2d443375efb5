// Walks the routes of a server that has every kind of credential, and looks for their cursors.

#include <set>

#include <re2/re2.h>

#include "engine/base/bytes.h"
#include "tests/control_plane/scim/calls.h"
#include "tests/control_plane/tokens/fixture.h"
#include "tests/support/openapi.h"

namespace plane {
namespace {

const std::set<std::string> kRoutesWithoutStore = {
    "GET /",
    "GET /api/v1/openapi.json",
    "GET /api/v1/openapi.yaml",
    "GET /auth/login",
    "GET /console/{file}",
    "GET /console/{folder}/{file}",
    "GET /enroll.ps1",
    "GET /enroll.sh",
    "GET /enroll/killswitch.pub",
    "GET /enroll/release.pub",
    "GET /healthz",
    "GET /metrics",
    "GET /readyz",
    "GET /readyz/reads",
    "GET /scim/v2/ResourceTypes",
    "GET /scim/v2/ResourceTypes/{id}",
    "GET /scim/v2/Schemas",
    "GET /scim/v2/Schemas/{id}",
    "GET /scim/v2/ServiceProviderConfig",
};

class RouteCursorTest : public TokenPlane {
 protected:
  void SetUp() override {
    TokenPlane::SetUp();
    flags["scim-token-sha256-file"] = Write("scim", api::TokenHash(kScimToken));
    Replace("policy/halos.yaml", "[laptop]", "[laptop]\n  requestable: [harness]");
    Start();
    device_ = Enroll();
    cluster_ =
        a().Post("/api/hyperfleet/v1/clusters", R"({"kind":"Cluster","name":"one","spec":{}})")
            .At("/id");
  }

  std::vector<std::string> Routes() {
    std::vector<std::string> routes =
        support::OpenApi(a().Get("/api/v1/openapi.json").json).Operations();
    for (const std::string& route :
         support::OpenApi(a().Get("/api/hyperfleet/v1/openapi").json).Operations()) {
      // The routes of all kinds share their code.
      if (route.find("/clusters") != std::string::npos &&
          route.find("/nodepools") == std::string::npos) {
        routes.push_back(route);
      }
    }
    std::erase_if(routes, [](const std::string& route) {
      return route.find(" /ofrep/") != std::string::npos || route.ends_with("/gateway/check");
    });
    for (const std::string type : {" /scim/v2/Users", " /scim/v2/Groups"}) {
      routes.insert(routes.end(), {"GET" + type, "POST" + type});
      for (const char* method : {"GET", "PUT", "PATCH", "DELETE"}) {
        routes.push_back(method + type + "/{id}");
      }
    }
    return routes;
  }

  // Returns a request that passes all checks before the store.
  support::HttpRequest RequestFor(const std::string& route, const std::string& query) {
    const std::string method = route.substr(0, route.find(' '));
    std::string path = route.substr(method.size() + 1);
    const auto has = [&route](const char* part) { return route.find(part) != std::string::npos; };
    RE2::GlobalReplace(&path, "{launcher}", "laptop");
    RE2::GlobalReplace(&path, "streams/{name}", "streams/resources");
    RE2::GlobalReplace(&path, "{name}", has("/toggles") ? "github-mcp" : "opus-canary");
    RE2::GlobalReplace(&path, "{id}", cluster_);
    RE2::GlobalReplace(&path, "{tx}", "1");
    if (method == "GET") {
      // The answer to HEAD ends even if the route is a stream.
      return {"HEAD", path + query, "", CredentialFor(path)};
    }
    HttpHeaders headers = CredentialFor(path);
    // With a key, a proposal goes to the store even though the server has no repository.
    headers.emplace_back("Idempotency-Key", api::RandomToken());
    if (has("/token/exchange") || has("/oauth/token")) {
      headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
      return {method, path, ExchangeBody(CiToken()), headers};
    }
    return {method, path, method == "DELETE" ? "" : BodyFor(route), headers};
  }

  HttpHeaders CredentialFor(const std::string& path) {
    if (path.starts_with("/api/v1/gateway/")) {
      return Bearer(kGatewayToken);
    }
    if (path.starts_with("/api/v1/fleet/")) {
      return Bearer(device_.token);
    }
    if (path.starts_with("/scim/")) {
      return Bearer(kScimToken);
    }
    return path.ends_with("/egress") ? Bearer(Workload()) : Session(kCarol, {"admins"});
  }

  std::string BodyFor(const std::string& route) {
    const std::string report =
        R"({"adapter":"dns","observed_generation":1,"observed_time":")" +
        engine::FormatTimestamp(engine::SystemClock().Now()) +
        R"(","conditions":[{"type":"Available","status":"True"},)"
        R"({"type":"Applied","status":"True"},{"type":"Health","status":"True"}]})";
    const std::pair<const char*, std::string> bodies[] = {
        {"/enroll", R"({"token":")" + EnrollmentToken() + "\"}"},
        {"/auth/token", R"({"token":")" + engine::ToHex(kAlice) + "\"}"},
        {"/report", R"({"hostname":"laptop"})"},
        {"/revocations", R"({"jti":"a","reason":"r"})"},
        {"/egress", R"({"agent":"search"})"},
        {"/check", R"({"subject":"a"})"},
        {"/usage", R"({"batch":"b","records":[{"subject":"a","usd":1}]})"},
        {"/requests", R"({"kind":"harness","item":"codex","justification":"work"})"},
        {"/statuses", report},
        {"/clusters", R"({"kind":"Cluster","name":"two","spec":{}})"},
        {"/clusters/{id}", R"({"spec":{"a":1}})"},
        {"/revert", R"({"generation":1})"},
        {"/restore", "{}"},
        {"/Users", R"({"userName":"bob"})"},
        {"/Groups", R"({"displayName":"eng"})"}};
    for (const auto& [suffix, body] : bodies) {
      if (route.ends_with(suffix)) {
        return body;
      }
    }
    return R"({"reason":"r"})";
  }

  Device device_;
  std::string cluster_;
};
ON_STORES(RouteCursorTest, "Files");

TEST_P(RouteCursorTest, EveryRouteThatUsesTheStoreGivesACursor) {
  std::vector<std::string> routes = Routes();
  ASSERT_GT(routes.size(), 100U);
  // It ends the session that the others use.
  std::ranges::stable_partition(routes, [](const auto& one) { return !one.ends_with("/logout"); });
  for (const std::string& route : routes) {
    const auto send = [&](const char* query) {
      return Must(support::HttpClient(a().server->url()).Call(RequestFor(route, query)));
    };
    auto answer = send("");
    // Some reads need one of these parameters.
    for (const char* query : {"?user=a", "?subject=a", "?q=a"}) {
      answer = answer.status == 400 && route.starts_with("GET") ? send(query) : answer;
    }
    EXPECT_TRUE(!answer.Header("x-halo-cursor").empty() || kRoutesWithoutStore.contains(route))
        << route << ": " << answer.status << " " << answer.body;
  }
}

TEST_P(RouteCursorTest, TheRingHonoursACursor) {
  const auto ask = [this](const std::string& cursor) {
    return Must(
        support::HttpClient(a().server->url())
            .Get("/api/v1/fleet/ring", {Bearer(device_.token)[0], {"X-Halo-At-Least", cursor}}));
  };
  EXPECT_EQ(ask(a().Get("/api/v1/fleet").Header("x-halo-cursor")).status, 200);
  EXPECT_EQ(ask("foreign").status, 400);
}

}  // namespace
}  // namespace plane
