#include "api/control/people/cookie.h"
#include "api/identity/base64.h"
#include "engine/base/bytes.h"
#include "tests/control_plane/people/browser.h"
#include "tests/support/paths.h"

namespace plane {
namespace {

class SessionTest : public Plane {};
ON_BOTH_STORES(SessionTest);

TEST(CookieTest, TheExampleOfHalosIsWrittenToTheByteAndLastsThroughItsSecond) {
  api::Cookie cookie{.user = kAlice,
                     .groups = {"eng"},
                     .issued_nanos = 1790000000000000000,
                     .expires_seconds = 1790043200};
  const std::string value = SealCookie(cookie, kSessionKey);
  EXPECT_THAT(value, testing::EndsWith("fQ.ey7rewMNP0lU9fIbLRhvZ3QxPOp6HBkr1-5bFP1f-R4"));
  EXPECT_EQ(api::OpenCookie(value, kSessionKey, {1790043200'999999})->issued_nanos,
            cookie.issued_nanos);
  EXPECT_FALSE(api::OpenCookie(value, kSessionKey, {1790043201'000000}).has_value());
  EXPECT_FALSE(api::OpenCookie(SealCookie(cookie, ""), "", {}).has_value());
}

TEST_P(SessionTest, C13C14ASealedCookieHasTheRolesOfTheCurrentPolicy) {
  Start();
  const std::string good = SessionValue(kAlice, {"viewers"});
  const auto said = [this](const std::string& value) {
    return a().Get("/api/v1/fleet", {{"Cookie", "a=b; halo_session=" + value + "; c"}}).Said();
  };
  EXPECT_EQ(a().Get("/api/v1/fleet", {}).Said(), kLoggedOut);
  EXPECT_EQ(said(good), "200");
  const std::string other = SessionValue(kAlice);
  EXPECT_EQ(said(other), "403 read permission required");
  const std::string body = good.substr(0, good.find('.'));
  for (const std::string& bad :
       {body, body + ".", body + other.substr(other.find('.')),
        api::SealCookie({.user = kAlice, .expires_seconds = 1000}, kSessionKey),
        api::SealCookie({.user = kAlice, .groups_key = "gone", .expires_seconds = 4102444800},
                        kSessionKey)}) {
    EXPECT_EQ(said(bad), kLoggedOut);
  }
  Replace("policy/halos.yaml", "[viewers]", "[]");
  EXPECT_EQ(said(good), "403 read permission required");
}

TEST_P(SessionTest, ABindingGivesItsRoleOnlyWithoutAScope) {
  Replace("policy/halos.yaml", "identity:",
          "identity:\n  roleBindings: [{role: viewer, users: [Alice@example.com], groups: [g]}]");
  Start();
  const auto statuses = [this] {
    std::vector<int> all;
    for (const HttpHeaders& person : {Session(kAlice), Session(kCarol, {"g"}), Session(kCarol)}) {
      all.push_back(a().Get("/api/v1/fleet", person).status);
    }
    return all;
  };
  EXPECT_THAT(statuses(), testing::ElementsAre(200, 200, 403));
  Replace("policy/halos.yaml", "[g]", "[g], scope: {rings: [ga]}");
  EXPECT_THAT(statuses(), testing::ElementsAre(403, 403, 403));
}

TEST_P(SessionTest, C17AnotherOriginChangesNothing) {
  Start();
  const HttpHeaders admin = Session(kAlice, {"admins"});
  const std::string own = a().server->url();
  constexpr char kRevoke[] = "/api/v1/users/alice@example.com/revoke-sessions";
  for (HttpHeaders headers :
       std::vector<HttpHeaders>{{{"Origin", "null"}},
                                {{"Origin", "https://evil.example.com"}},
                                {{"Origin", "http://127.0.0.1:1"}},
                                {{"Origin", own}, {"Sec-Fetch-Site", "cross-site"}},
                                {{"Origin", own}, {"Sec-Fetch-Site", "same-site"}}}) {
    headers.push_back(admin[0]);
    for (const char* path : {kRevoke, "/auth/logout", "/auth/token"}) {
      EXPECT_EQ(a().Post(path, "", headers).Said(), "403 cross-origin request rejected");
    }
  }
  EXPECT_EQ(a().Post(kRevoke, "", admin).status, 204);
}

TEST_P(SessionTest, P05ARevocationCoversEverySpellingOfTheId) {
  StartTwo();
  const HttpHeaders alice = Session("Alice@Example.com");
  EXPECT_EQ(a().Post("/api/v1/users/Unknown/revoke-sessions").status, 204);
  EXPECT_EQ(RolesOn(b(), alice), "[]");
  EXPECT_EQ(a().Post("/api/v1/users/alice@example.com/revoke-sessions").status, 204);
  EXPECT_EQ(RolesOn(b(), alice), kLoggedOut);
  EXPECT_EQ(b().Get("/api/v1/audit?action=session.revoke").At("/entries/0/target"), "Unknown");
}

TEST_P(SessionTest, P06EachRoleHasExactlyItsPermissions) {
  Start();
  const std::map<std::string, support::HttpRequest> routes = {
      {"read", {"GET", "/api/v1/fleet"}},
      {"operate", {"POST", "/api/v1/toggles/x/unkill"}},
      {"approve", {"POST", "/api/v1/requests/x/deny"}},
      {"audit", {"GET", "/api/v1/audit"}},
      {"admin", {"POST", "/api/v1/devices/x/revoke"}}};
  for (const auto& [role, expected] : HttpHeaders{{"", ""},
                                                  {"viewer", "read "},
                                                  {"operator", "operate read "},
                                                  {"approver", "approve read "},
                                                  {"auditor", "audit "},
                                                  {"admin", "admin approve audit operate read "}}) {
    std::string allowed;
    for (const auto& [need, route] : routes) {
      const Answer answer = a().Call({route.method, route.path, "", Session(kAlice, {role + "s"})});
      if (answer.Said() != "403 " + need + " permission required") {
        allowed += need + " ";
        continue;
      }
      const Answer audit = a().Get("/api/v1/audit?action=authz.deny&limit=1");
      EXPECT_EQ(audit.At("/entries/0/target"), route.path);
      EXPECT_EQ(audit.At("/entries/0/details/need"), need);
      EXPECT_EQ(audit.At("/entries/0/details/roles"), role);
      EXPECT_THAT(audit.At("/entries/0/details/route"), HasSubstr("/api/v1/"));
    }
    EXPECT_EQ(allowed, expected) << role;
  }
}

class OperatorSessionTest : public Plane {};
ON_STORES(OperatorSessionTest, "Files");

TEST_P(OperatorSessionTest, ASessionLivesWhileItsTokenIsInTheFile) {
  for (int round = 0; round < 2; ++round) {
    Start();
    const auto log_in = [this](const std::string& user) {
      return a().Post("/auth/token", R"({"token":")" + engine::ToHex(user) + "\"}", {});
    };
    EXPECT_EQ(log_in("nobody").Said(), "401 invalid token");
    const HttpHeaders alice = CookieOf(log_in(kAlice));
    const HttpHeaders carol = CookieOf(log_in(kCarol));
    EXPECT_EQ(RolesOn(a(), alice), R"(["admin"])");
    Replace("admins", engine::ToHex(kAlice), "another-token-of-alice");
    ASSERT_TRUE(Eventually([this] { return RolesOn(a(), As(kAlice)) == "401 invalid token"; }));
    EXPECT_EQ(RolesOn(a(), alice), kLoggedOut);
    EXPECT_EQ(RolesOn(a(), carol), R"(["admin"])");
    // The second round has no session key and no policy.
    portal.clear();
    flags.clear();
  }
}

TEST_P(OperatorSessionTest, AnIdleSessionEndsAndARequestRenewsOneUpToItsLifetime) {
  const std::int64_t now = engine::SystemClock().Now().micros / 1'000'000;
  const auto idle_for = [now](int seconds) -> HttpHeaders {
    const api::Cookie cookie{
        .user = kAlice, .last_seen_seconds = now - seconds, .expires_seconds = now + 7000};
    return {{"Cookie", "halo_session=" + SealCookie(cookie, kSessionKey)}};
  };
  const auto set_by = [](const Answer& answer) {
    const std::string header = CookieOf(answer)[0].second;
    return api::OpenCookie(header.substr(header.find('=') + 1), kSessionKey, {}).value();
  };
  Start();
  EXPECT_EQ(RolesOn(a(), idle_for(3700)), kLoggedOut);
  EXPECT_EQ(a().Get("/api/v1/capabilities", idle_for(10)).Header("set-cookie"), "");
  const api::Cookie renewed = set_by(a().Get("/api/v1/capabilities", idle_for(3000)));
  EXPECT_GE(renewed.last_seen_seconds, now);
  EXPECT_EQ(renewed.expires_seconds, now + 7000);

  flags["session-ttl"] = "8h";
  flags["session-idle-timeout"] = "10m";
  Start();
  EXPECT_EQ(RolesOn(a(), idle_for(700)), kLoggedOut);
  const Answer login = a().Post("/auth/token", R"({"token":")" + OperatorToken(kAlice) + "\"}", {});
  EXPECT_THAT(login.Header("set-cookie"), HasSubstr("Max-Age=28800;"));
  api::Cookie session = set_by(login);
  EXPECT_EQ(session.expires_seconds - session.last_seen_seconds, 28800);
  session.last_seen_seconds -= 100;
  const Answer later = a().Get("/api/v1/capabilities",
                               {{"Cookie", "halo_session=" + SealCookie(session, kSessionKey)}});
  EXPECT_EQ(RolesOn(a(), CookieOf(later)), R"(["admin"])");

  flags["session-idle-timeout"] = "0";
  Start();
  EXPECT_EQ(RolesOn(a(), idle_for(6000)), "[]");
}

TEST_P(OperatorSessionTest, ABreakGlassSessionOfHalosIsNoSession) {
  const std::string body = api::EncodeBase64Url(R"({"s":"breakglass","b":"1f","e":4102444800})");
  Start();
  EXPECT_EQ(
      RolesOn(a(), {{"Cookie", "halo_session=" + body + "." + api::CookieMac(kSessionKey, body)}}),
      kLoggedOut);
}

TEST_P(OperatorSessionTest, ALinkWorksOnceAndOnlyOnThisMachine) {
  Start();
  EXPECT_EQ(a().Post("/api/v1/login-links", "", Session(kAlice, {"admins"})).status, 403);
  const std::string link = a().Post("/api/v1/login-links").At("/path");
  EXPECT_EQ(a().Get(link, From("192.0.2.1")).status, 403);
  EXPECT_EQ(RolesOn(a(), CookieOf(a().Get(link, {}))), R"(["admin"])");
  EXPECT_EQ(a().Get(link, {}).status, 401);
}

TEST_P(OperatorSessionTest, ASessionReadsAllTenantsAndAnAdminChangesThem) {
  flags["config"] = Write("config.yaml", R"(server:
  jwt: {enabled: false}
  tenant:
    enabled: true
    system_header: X-System
    dimensions: [{header: X-Org, key: org, required: true}]
)");
  Start();
  constexpr char kCluster[] = R"({"kind":"Cluster","name":"one","spec":{}})";
  const HttpHeaders viewer = Session(kCarol, {"viewers"});
  const HttpHeaders admin = Session(kAlice, {"admins"});
  EXPECT_EQ(a().Post(support::kClusters, kCluster, {viewer[0], {"X-Org", "a"}}).At("/detail"),
            "admin permission required");
  EXPECT_EQ(a().Post(support::kClusters, kCluster, admin).status, 403);
  EXPECT_EQ(a().Post(support::kClusters, kCluster, {admin[0], {"X-Org", "a"}}).status, 201);
  EXPECT_EQ(a().Get(support::kClusters, viewer).At("/items/0/created_by"), kAlice);
  EXPECT_EQ(a().Get(support::kClusters, {viewer[0], {"X-Org", "b"}}).At("/total"), "0");
  EXPECT_EQ(a().Get(support::kClusters, Session(kCarol)).status, 403);
}

}  // namespace
}  // namespace plane
