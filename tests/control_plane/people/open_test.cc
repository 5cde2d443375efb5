// Who may use resources without a credential, and what the server says about it.

#include "tests/control_plane/plane.h"
#include "tests/support/key_server.h"
#include "tests/support/paths.h"

namespace plane {
namespace {

class OpenServerTest : public Plane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    flags.erase("trusted-proxy-cidrs");
    portal["baseURL"] = "http://localhost:8080";
  }

  int Create(const HttpHeaders& headers = {}) {
    const std::string name = "cluster-" + std::to_string(++made_);
    return a()
        .Post(support::kClusters, R"({"kind":"Cluster","spec":{},"name":")" + name + "\"}", headers)
        .status;
  }

  void ExpectOnlyOperatorsAndSessions() {
    for (const HttpHeaders& nobody : {HttpHeaders(), From("192.0.2.1"), Bearer("a.b.c")}) {
      EXPECT_EQ(Create(nobody), 401);
      EXPECT_EQ(a().Get(support::kClusters, nobody).status, 401);
      EXPECT_EQ(a().Get("/api/v1/watch?streams=none", nobody).status, 401);
    }
    EXPECT_EQ(Create(From("192.0.2.1", As(kAlice))), 201);
    EXPECT_EQ(Create(From("192.0.2.1", Session(kAlice, {"admins"}))), 201);
    EXPECT_EQ(Create(Session(kCarol)), 403);
  }

  std::string Log() { return a().server->process().Stderr(); }
  std::string Doctor() {
    return Must(support::RunHalo({"doctor", "--server", a().server->url()})).out;
  }

 private:
  int made_ = 0;
};
ON_STORES(OpenServerTest, "Files");

TEST_P(OpenServerTest, ResourcesNeedACredentialOnThisMachineToo) {
  Start();
  const std::string href =
      a().Post(support::kClusters, R"({"kind":"Cluster","spec":{},"name":"kept"})").At("/href");
  EXPECT_EQ(a().Get(href, {}).status, 401);
  EXPECT_EQ(a().Call({"DELETE", href}).status, 401);
  EXPECT_EQ(a().Post(href + "/force-delete", R"({"reason":"r"})", {}).status, 401);
  ExpectOnlyOperatorsAndSessions();
}

TEST_P(OpenServerTest, AWrongTokenIsCalledWrong) {
  Start();
  EXPECT_EQ(a().Get(support::kClusters, {}).At("/detail"), "a bearer token is required");
  const Answer wrong = a().Get(support::kClusters, Bearer("mistyped"));
  EXPECT_EQ(wrong.At("/detail"), "the token is not valid");
  EXPECT_THAT(wrong.Header("www-authenticate"), HasSubstr("invalid_token"));
}

TEST_P(OpenServerTest, TheUserOfDevelopmentHasItsRolesAndServesNoProxy) {
  flags.insert({{"dev-insecure-user", "dev"}, {"dev-insecure-roles", "viewer"}});
  Start();
  EXPECT_EQ(Create(), 403);
  for (const char* path : {"/api/v1/fleet", support::kClusters}) {
    EXPECT_EQ(a().Get(path, {}).status, 200) << path;
    for (const char* header :
         {"X-Forwarded-For", "x-forwarded-proto", "Forwarded", "Via", "X-Real-IP"}) {
      EXPECT_EQ(a().Get(path, {{header, "192.0.2.1"}}).status, 401) << header;
    }
  }
}

TEST_P(OpenServerTest, WithoutAnIssuerOnlyOperatorsAndSessionsAreLetIn) {
  flags["server-jwt-enabled"] = "true";
  Start();
  ExpectOnlyOperatorsAndSessions();
  EXPECT_THAT(Doctor(), Not(HasSubstr("access")));
}

TEST_P(OpenServerTest, TheStartAndTheDoctorWarnOfOpenResources) {
  flags.insert({{"server-jwt-enabled", "false"}, {"trusted-proxy-cidrs", "127.0.0.1"}});
  Start();
  EXPECT_EQ(Create(From("192.0.2.1")), 201);
  // Cookies ignore ports, so this may be another server's.
  EXPECT_EQ(Create({{"Cookie", "halo_session=foreign"}}), 201);
  constexpr char kWarning[] = "can read and change resources";
  EXPECT_TRUE(Eventually([&] { return Log().find(kWarning) != std::string::npos; }));
  EXPECT_THAT(Doctor(), testing::ContainsRegex(std::string("warn +access .*") + kWarning));
}

TEST_P(OpenServerTest, ARefusedJwtIsNoGuessOfAnOperatorsToken) {
  const support::KeyServer issuer(R"({"keys":[]})");
  flags["config"] =
      Write("config.yaml", "server: {jwt: {configs: [{issuer_url: '" + issuer.issuer() +
                               "', jwk_cert_url: '" + issuer.url() + "', audience: halo}]}}");
  Start();
  for (int i = 0; i < 12; ++i) {
    EXPECT_EQ(Create(Bearer("a.b.c")), 401);
  }
}

TEST_P(OpenServerTest, AServerWithoutKindsServesNoStoredResources) {
  Start();
  EXPECT_EQ(Create(As(kAlice)), 201);
  flags["config"] = Write("config.yaml", "server: {jwt: {enabled: false}}\nentities: []\n");
  flags["trusted-proxy-cidrs"] = "127.0.0.1";
  Start();
  for (const char* path : {support::kClusters, "/api/hyperfleet/v1/resources"}) {
    EXPECT_EQ(a().Get(path, {}).status, 404) << path;
  }
  EXPECT_EQ(a().Call({"HEAD", "/api/v1/watch"}).status, 401);
  EXPECT_EQ(a().Get("/api/hyperfleet/v1/openapi", {}).status, 200);
  EXPECT_THAT(Doctor(), Not(HasSubstr("access")));
}

}  // namespace
}  // namespace plane
