// The rules that hold for every kind of credential.

#include "tests/control_plane/plane.h"
#include "tests/support/paths.h"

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

}  // namespace
}  // namespace plane::caller_cases
