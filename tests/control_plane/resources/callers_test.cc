// The rules that hold for every kind of credential.

#include "tests/control_plane/plane.h"
#include "tests/support/paths.h"
#include "tests/support/token_key.h"

namespace plane::caller_cases {
namespace {

std::string ClusterBody(int number) {
  return R"({"kind":"Cluster","spec":{},"name":"cluster-)" + std::to_string(number) + "\"}";
}

class ResourceCallerTest : public Plane {
 protected:
  HttpHeaders AdminServiceToken() {
    return Bearer(
        a().Post("/api/v1/service-tokens", R"({"name":"bot","role":"admin"})").At("/token"));
  }
};
ON_STORES(ResourceCallerTest, "Files");

TEST_P(ResourceCallerTest, SystemHeaderAllowsOnlyReadsAndReports) {
  flags["config"] = Write("config.yaml", R"(server:
  jwt: {enabled: true}
  tenant:
    enabled: true
    system_header: X-System
    dimensions: [{header: X-Org, key: org, required: true}]
)");
  Start();
  constexpr char kReport[] = R"({"adapter":"dns","observed_generation":1,"conditions":[
      {"type":"Available","status":"True"},{"type":"Applied","status":"True"},
      {"type":"Health","status":"True"}]})";
  int number = 0;
  for (const HttpHeaders& admin : {As(kAlice), AdminServiceToken(), Session(kAlice, {"admins"})}) {
    const HttpHeaders system = {admin[0], {"X-System", "true"}};
    const HttpHeaders tenant = {admin[0], {"X-Org", "a"}, {"X-System", "false"}};
    const std::string href =
        a().Post(support::kClusters, ClusterBody(++number), tenant).At("/href");
    EXPECT_EQ(a().Get(href, system).status, 200);
    EXPECT_EQ(a().Call({"PUT", href + "/statuses", kReport, system}).status, 201);
    EXPECT_EQ(a().Post(href + "/statuses", kReport, system).status, 201);
    for (support::HttpRequest change : std::vector<support::HttpRequest>{
             {"POST", support::kClusters, ClusterBody(++number)},
             {"PATCH", href, R"({"spec":{"a":1}})"},
             {"POST", href + "/revert", R"({"generation":1})"},
             {"DELETE", href},
             {"POST", href + "/force-delete", R"({"reason":"stuck"})"},
             {"POST", href + "/restore", "{}"},
             {"POST", "/api/v1/undo", R"({"actor":"script","since":1,"reason":"wrong"})"}}) {
      SCOPED_TRACE(admin[0].second + " " + change.method + " " + change.path);
      change.headers = system;
      const Answer refused = a().Call(change);
      EXPECT_EQ(refused.status, 403);
      EXPECT_THAT(refused.body, HasSubstr("a system caller"));
      change.headers = tenant;
      EXPECT_LT(a().Call(change).status, 300);
    }
    // The request comes from the gateway's address, where only an operator must name a tenant.
    EXPECT_EQ(a().Call({"DELETE", href, "", admin}).status, admin == As(kAlice) ? 403 : 202);
  }
}

TEST_P(ResourceCallerTest, ServiceTokenCannotReadAWaitingErasure) {
  Start();
  const Answer asked =
      a().Post("/api/v1/users/erase", R"({"user":"leaver@example.com","reason":"ticket 12"})");
  ASSERT_EQ(asked.status, 202) << asked.body;
  const std::string path = "/api/v1/users/erase/" + asked.At("/id");
  EXPECT_EQ(a().Get(path, AdminServiceToken()).status, 403);
  EXPECT_EQ(a().Get(path, As(kAlice)).status, 200);
  EXPECT_EQ(a().Get(path, Session(kAlice, {"admins"})).status, 200);
}

TEST_P(ResourceCallerTest, OtherOriginWritesWithATokenAndNoCookie) {
  const auto key = support::TokenKey::Make("ES256", "k");
  flags["config"] = Write("config.yaml",
                          "server: {jwt: {configs: [{issuer_url: 'https://sso.example', header: "
                          "X-Token, any_audience: true, jwk_cert_file: '" +
                              Write("keys.json", support::KeySetText({&key})) + "'}]}}");
  Start();
  const std::string jwt =
      key.Token(R"({"exp":4102444800,"iss":"https://sso.example","email":"a@example.com"})");
  int number = 0;
  const auto expect = [&](const std::string& path, const std::string& body, HttpHeaders headers,
                          int status) {
    SCOPED_TRACE(path + " " + headers[0].second);
    headers.emplace_back("Origin", "https://ui.example");
    EXPECT_EQ(a().Post(path, body, headers).status, status);
    headers.emplace_back("Cookie", "proxy=1");
    EXPECT_EQ(a().Post(path, body, headers).status, 403);
  };
  expect(support::kClusters, ClusterBody(++number), {{"X-Token", "Bearer " + jwt}}, 201);
  expect(support::kClusters, ClusterBody(++number),
         {{"X-Token", "Bearer " + jwt}, {"Authorization", "Basic YTpi"}}, 403);
  expect(support::kClusters, ClusterBody(++number), Session(kAlice, {"admins"}), 403);
  for (const HttpHeaders& token : {As(kAlice), AdminServiceToken()}) {
    expect(support::kClusters, ClusterBody(++number), token, 201);
    expect("/api/v1/freeze", R"({"frozen":true,"reason":"outage"})", token, 200);
  }
}

TEST_P(ResourceCallerTest, OpenServerRefusesWhatABrowserSendsByItself) {
  flags["server-jwt-enabled"] = "false";
  Start();
  const HttpHeaders::value_type origin = {"Origin", "https://ui.example"};
  for (const auto& header : HttpHeaders{{"Accept-Language", "Bearer x"},
                                        {"Authorization", "Basic YTpi"},
                                        {"Authorization", "Negotiate YTpi"},
                                        {"Authorization", "Bearer"}}) {
    EXPECT_EQ(a().Post(support::kClusters, ClusterBody(1), {origin, header}).status, 403);
  }
  // A gateway has checked this token. Without one, the browser stops at the preflight.
  EXPECT_EQ(a().Post(support::kClusters, ClusterBody(1), {origin, Bearer("x")[0]}).status, 201);
  EXPECT_EQ(a().Call({"OPTIONS",
                      support::kClusters,
                      "",
                      {origin, {"Access-Control-Request-Method", "POST"}}})
                .status,
            405);
}

}  // namespace
}  // namespace plane::caller_cases
