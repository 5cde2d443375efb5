#include <future>

#include "api/common/quoting.h"
#include "api/http/transport.h"
#include "tests/control_plane/devices/calls.h"
#include "tests/control_plane/people/browser.h"
#include "tests/control_plane/scim/calls.h"
#include "tests/support/seeded_random.h"
#include "tests/support/token_key.h"

namespace plane {
namespace {

// The provider of these tests answers a code with the code as its ID token, so a test can send any
// token. tests/outside has a real provider.
class LoginTest : public Plane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    issuer = "http://" + Must(transport_.Listen("127.0.0.1:0", router_));
    const auto answer = [this](const api::RequestPtr& request, api::Responder responder) {
      const std::string form = "?" + std::string(request->body());
      Answer as_redirect;
      as_redirect.headers["location"] = form;
      const api::JsonObject json{{"issuer", issuer},
                                 {"authorization_endpoint", issuer + "/authorize"},
                                 {"token_endpoint", issuer + "/token"},
                                 {"jwks_uri", issuer + "/keys"},
                                 {"keys", api::JsonArray(1, *api::ParseJson(key.Jwk()).value)},
                                 {"id_token", RedirectParameter(as_redirect, "code")}};
      responder.Answer(api::JsonResponse(200, api::CanonicalJson(json)));
    };
    router_.Handle(api::Method::kGet, "/.well-known/openid-configuration", answer);
    router_.Handle(api::Method::kGet, "/keys", answer);
    router_.Handle(api::Method::kPost, "/token", answer);
    transport_.Start();
    Replace("policy/halos.yaml", "identity:", "identity:\n  clientID: halo\n  issuer: " + issuer);
  }
  void TearDown() override { transport_.Stop(); }

  struct Attempt {
    std::string cookie, state, nonce, address;
  };
  Attempt Begin() {
    const Answer begun = a().Get("/auth/login", {});
    return {CookieOf(begun)[0].second, RedirectParameter(begun, "state"),
            RedirectParameter(begun, "nonce"), AddressNumber(++attempts_)};
  }
  std::string Claims(const Attempt& attempt, api::JsonObject claims = {}) const {
    claims.insert({{"iss", issuer},
                   {"aud", "halo"},
                   {"exp", 4102444800},
                   {"nonce", attempt.nonce},
                   {"email", kAlice},
                   {"email_verified", true},
                   {"groups", "viewers, later"}});
    return api::CanonicalJson(claims);
  }
  static Answer Finish(const Replica& on, const Attempt& attempt, const std::string& token,
                       const std::string& more = "") {
    return on.Get("/auth/callback?state=" + api::QueryEscape(attempt.state) +
                      "&code=" + api::QueryEscape(token) + more,
                  From(attempt.address, {{"Cookie", attempt.cookie}}));
  }
  Answer LogIn(const Replica& on, const api::JsonObject& claims = {}) {
    const Attempt attempt = Begin();
    return Finish(on, attempt, key.Token(Claims(attempt, claims)));
  }

  const support::TokenKey key = support::TokenKey::Make("ES256", "k");
  std::string issuer;

 private:
  int attempts_ = 0;
  api::Router router_;
  api::Transport transport_{api::TransportOptions()};
};
ON_BOTH_STORES(LoginTest);

constexpr char kViewer[] = R"(["viewer"])";

TEST_P(LoginTest, P01C19TheRedirectAndTheCookiesAreComplete) {
  Start();
  const Answer first = a().Get("/auth/login", {});
  const Answer second = a().Get("/auth/login", {});
  for (const auto& [name, value] :
       HttpHeaders{{"response_type", "code"},
                   {"client_id", "halo"},
                   {"scope", "openid profile email"},
                   {"code_challenge_method", "S256"},
                   {"redirect_uri", "https://halo.example.com/auth/callback"}}) {
    EXPECT_EQ(RedirectParameter(first, name), value);
  }
  for (const std::string name : {"state", "nonce", "code_challenge"}) {
    EXPECT_EQ(RedirectParameter(first, name).size(), name == "code_challenge" ? 43U : 22U);
    EXPECT_NE(RedirectParameter(first, name), RedirectParameter(second, name));
  }
  EXPECT_THAT(first.Header("set-cookie"),
              HasSubstr("; Path=/auth; Max-Age=600; HttpOnly; Secure; SameSite=Lax"));
  EXPECT_THAT(LogIn(a()).Header("set-cookie"),
              HasSubstr("; Path=/; Max-Age=43200; HttpOnly; Secure; SameSite=Lax"));
  EXPECT_EQ(a().Get("/api/v1/audit?action=login").At("/entries/0/details"),
            R"({"admin":"false","roles":"viewer"})");
  const std::string begun = Begin().cookie;
  EXPECT_EQ(RolesOn(a(), {{"Cookie", "halo_session" + begun.substr(begun.find('='))}}), kLoggedOut);
  portal["baseURL"] = "http://127.0.0.1:8080";
  Start();
  EXPECT_THAT(LogIn(a()).Header("set-cookie"), HasSubstr("HttpOnly; SameSite=Lax"));
  Replace("policy/halos.yaml", issuer, issuer + "/");
  EXPECT_EQ(a().Get("/auth/login", {}).Said(), "503 login unavailable");
}

TEST_P(LoginTest, P02C16AStateIsSpentOnceOnAllReplicas) {
  StartTwo();
  Attempt attempt = Begin();
  EXPECT_EQ(Finish(a(), attempt, "", "&error=access_denied").Said(),
            "401 identity provider error: access_denied");
  EXPECT_EQ(Finish(b(), attempt, key.Token(Claims(attempt))).Said(),
            "400 login state already used");
  for (int round = 0; round < 10; ++round) {
    attempt = Begin();
    const auto finish = [&](Replica* on) {
      return Finish(*on, attempt, key.Token(Claims(attempt))).status;
    };
    auto other = std::async(std::launch::async, finish, &b());
    const int status = finish(&a());
    EXPECT_EQ(status + other.get(), 302 + 400);
  }
}

TEST_P(LoginTest, P03AWrongIdTokenIsRefused) {
  Start();
  const auto with = [this](const char* name, const api::JsonValue& value) {
    return LogIn(a(), {{name, value}});
  };
  EXPECT_EQ(with("nonce", "other").Said(), "401 nonce mismatch");
  EXPECT_EQ(with("aud", "other").Said(), "401 id token invalid");
  EXPECT_EQ(with("iss", "https://other.example.com").Said(), "401 id token invalid");
  EXPECT_EQ(with("exp", engine::SystemClock().Now().micros / 1'000'000 - 1).Said(),
            "401 id token invalid");
  const Attempt attempt = Begin();
  EXPECT_EQ(
      Finish(a(), attempt, support::TokenKey::Make("ES256", "k").Token(Claims(attempt))).status,
      401);
  EXPECT_EQ(with("email_verified", false).status, 403);
  EXPECT_EQ(with("email_verified", nullptr).status, 403);
  EXPECT_EQ(with("email", nullptr).status, 403);
  EXPECT_EQ(with("email", " Workload:ci").status, 403);
  EXPECT_EQ(with("email_verified", "true").Header("location"), "/");
  EXPECT_EQ(RolesOn(a(), CookieOf(with("groups", api::JsonArray{1, "viewers"}))), kViewer);
  EXPECT_EQ(RolesOn(a(), CookieOf(with("groups", 7))), "[]");
}

TEST_P(LoginTest, P04TenFailedLoginsBlockOnlyLogins) {
  Start();
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(a().Get("/auth/callback", {}).Said(), "400 missing login state");
  }
  EXPECT_EQ(a().Get("/auth/callback", {}).Header("retry-after"), "60");
  EXPECT_EQ(a().Post("/auth/token", R"({"token":"x"})", {}).Said(), "429 too many failed logins");
  EXPECT_EQ(a().Get("/api/v1/fleet/ring", Bearer(Enroll().token)).status, 200);
}

TEST_P(LoginTest, P07AGroupThatThePolicyNamesLaterCountsAtOnce) {
  Start();
  const HttpHeaders session = CookieOf(LogIn(a()));
  EXPECT_EQ(a().Get("/api/v1/audit", session).status, 403);
  Replace("policy/halos.yaml", "[auditors]", "[later]");
  EXPECT_EQ(a().Get("/api/v1/audit", session).status, 200);
}

TEST_P(LoginTest, C15ALogoutEndsEverySessionEverywhere) {
  StartTwo();
  const HttpHeaders first = CookieOf(LogIn(a()));
  const HttpHeaders second = CookieOf(LogIn(b()));
  EXPECT_EQ(b().Get("/auth/methods", second).body, R"({"loggedIn":true,"oidc":true,"token":true})");
  EXPECT_THAT(a().Post("/auth/logout", "", first).Header("set-cookie"),
              HasSubstr("halo_session=; Path=/; Max-Age=0"));
  EXPECT_EQ(RolesOn(b(), second), kLoggedOut);
  EXPECT_EQ(RolesOn(a(), first), kLoggedOut);
  const HttpHeaders fresh = CookieOf(LogIn(b()));
  EXPECT_EQ(a().Post("/auth/logout", "", first).status, 204);
  EXPECT_EQ(RolesOn(a(), fresh), kViewer);
  EXPECT_EQ(a().Get("/api/v1/audit?action=logout").Count("/entries"), 1);
}

TEST_P(LoginTest, TheStoreKeepsGroupsThatDoNotFitInACookie) {
  api::JsonArray groups;
  for (int i = 0; i < 1000; ++i) {
    groups.emplace_back("department-" + std::to_string(i));
  }
  Replace("policy/halos.yaml", "[viewers]", api::CanonicalJson(groups));
  StartTwo();
  const HttpHeaders session = CookieOf(LogIn(a(), {{"groups", groups}}));
  EXPECT_LT(session[0].second.size(), 300U);
  EXPECT_EQ(RolesOn(b(), session), kViewer);
}

TEST_P(LoginTest, TheDirectoryDecidesWhoLogsIn) {
  flags["scim-token-sha256-file"] = Write("scim", api::TokenHash(kScimToken));
  Start();
  EXPECT_EQ(RolesOn(a(), CookieOf(LogIn(a()))), kViewer);
  const std::string id = ProvisionUser(a(), kAlice, R"(,"active":false)");
  ProvisionGroup(a(), "auditors", {id});
  EXPECT_EQ(LogIn(a()).Said(), "403 " + kTurnedAway);
  ScimPatch(a(), "Users/" + id, kReactivate);
  EXPECT_EQ(RolesOn(a(), CookieOf(LogIn(a()))), kViewer);
  flags["scim-authoritative"] = "";
  Start();
  EXPECT_EQ(LogIn(a(), {{"email", kCarol}}).Said(), "403 " + kTurnedAway);
  EXPECT_EQ(a().Get("/api/v1/audit?limit=1", CookieOf(LogIn(a()))).At("/entries/0/details/roles"),
            "auditor");
}

class LoginPolicyTest : public LoginTest {
 protected:
  void Require(const std::string& line) const {
    Replace("policy/halos.yaml", "identity:", "identity:\n  " + line);
  }
};
ON_STORES(LoginPolicyTest, "Files");

TEST_P(LoginPolicyTest, AnAgentAndADeviceHaveTheGroupsThatThePolicyNamesLater) {
  flags["workload-key-file"] = Write("workload.pem", PrivateKeyPem("workload"));
  Replace("policy/halos.yaml", "selfService:", "agents: {actors: [{name: a}]}\nselfService:");
  Start();
  const HttpHeaders session = CookieOf(LogIn(a()));
  const Answer agent =
      a().Post("/api/v1/token/exchange",
               "grant_type=urn:ietf:params:oauth:grant-type:token-exchange&actor_id=a"
               "&subject_token_type=urn:halos:params:oauth:token-type:session&subject_token=" +
                   session[0].second.substr(session[0].second.find('=') + 1),
               {{"Content-Type", "application/x-www-form-urlencoded"}});
  const std::string token = a().Post("/api/v1/launch/laptop", "", session).At("/token");
  const Device device = DeviceIn(a().Post("/api/v1/enroll", R"({"token":")" + token + "\"}", {}));

  Replace("policy/policy.yaml", "[platform]", "[later]");
  Replace("policy/policy.yaml", "upstreams:",
          "budgets: [{name: b, scope: group, groups: [later], window: day, limitUSD: 5, "
          "action: enforce}]\nupstreams:");
  EXPECT_EQ(AskRing(a(), device.token).At("/ring"), "team");
  const std::string check =
      R"({"subject":"al","reserve":{"usd":9},"groups":)" + agent.At("/groups") + "}";
  EXPECT_EQ(a().Post("/api/v1/gateway/budget/check", check, Bearer(kGatewayToken))
                .At("/reservation/refusedBy/0/key"),
            "group:later");
}

TEST_P(LoginPolicyTest, ABlankGroupHoldsNoRole) {
  Replace("policy/halos.yaml", "[admins]", "['']");
  Start();
  EXPECT_EQ(RolesOn(a(), CookieOf(LogIn(a(), {{"groups", api::JsonArray{7, ""}}}))), "[]");
}

TEST_P(LoginPolicyTest, ATokenThatWithholdsItsGroupsNeedsTheDirectory) {
  const api::JsonObject overage{{"groups", nullptr},
                                {"_claim_names", api::JsonObject{{"groups", "src1"}}}};
  flags["scim-token-sha256-file"] = Write("scim", api::TokenHash(kScimToken));
  Start();
  ProvisionGroup(a(), "viewers", {ProvisionUser(a(), kAlice)});
  for (const auto& claims : {overage, api::JsonObject{{"groups", nullptr}, {"hasgroups", true}}}) {
    const Answer denied = LogIn(a(), claims);
    EXPECT_THAT(denied.Said(), HasSubstr("403 the identity provider left your groups out"));
    EXPECT_THAT(denied.Header("set-cookie"), Not(HasSubstr("halo_session")));
  }
  const Answer audit = a().Get("/api/v1/audit?action=login.denied");
  EXPECT_EQ(audit.At("/entries/0/actor") + " " + audit.At("/entries/0/details/reason"),
            "alice@example.com groups_overage");
  EXPECT_EQ(
      LogIn(a(), {{"groups", nullptr}, {"_claim_names", api::JsonObject{{"address", "a"}}}}).status,
      302);

  Require("groupsClaim: roles");
  EXPECT_EQ(LogIn(a(), overage).status, 403);
  EXPECT_EQ(RolesOn(a(), CookieOf(LogIn(a(), {{"roles", "viewers"}, {"hasgroups", true}}))),
            kViewer);
  flags["scim-authoritative"] = "";
  Start();
  EXPECT_EQ(RolesOn(a(), CookieOf(LogIn(a(), overage))), kViewer);
}

TEST_P(LoginPolicyTest, ALoginMeetsTheRequiredMethodAndClass) {
  Require("requireAmr: [mfa, hwk]");
  Start();
  const api::JsonArray strong{"pwd", "hwk"};
  for (const api::JsonValue& amr : {api::JsonValue(), api::JsonValue(api::JsonArray(1, "pwd"))}) {
    EXPECT_THAT(LogIn(a(), {{"amr", amr}}).Said(), HasSubstr("403 the ID token's amr"));
  }
  EXPECT_EQ(RolesOn(a(), CookieOf(LogIn(a(), {{"amr", strong}}))), kViewer);

  Require("requireAcr: ['urn:x:gold', 2]");
  EXPECT_EQ(RedirectParameter(a().Get("/auth/login", {}), "acr_values"), "urn:x:gold 2");
  EXPECT_THAT(LogIn(a(), {{"amr", strong}}).Said(), HasSubstr("403 the ID token's acr"));
  EXPECT_EQ(LogIn(a(), {{"amr", strong}, {"acr", "1"}}).status, 403);
  EXPECT_EQ(LogIn(a(), {{"acr", "2"}}).status, 403);
  EXPECT_EQ(RolesOn(a(), CookieOf(LogIn(a(), {{"amr", strong}, {"acr", "2"}}))), kViewer);
  EXPECT_EQ(a().Get("/api/v1/audit?action=login.denied").Count("/entries"), 5)
      << "each browser has its own address";
}

class SharedLoginTest : public LoginTest {};
ON_STORES(SharedLoginTest, "Postgres");

TEST_P(SharedLoginTest, ARevocationNeedsNoAgreementOfClocks) {
  Start();
  const Replica ahead = StartAnother(ClockOffBy("+50"));
  for (int round = 0; round < 10; ++round) {
    const Replica& maker = round % 2 == 0 ? ahead : a();
    const Replica& other = round % 2 == 0 ? a() : ahead;
    const HttpHeaders session = CookieOf(LogIn(maker));
    EXPECT_EQ(RolesOn(other, session), kViewer);
    EXPECT_EQ(
        (round < 5 ? maker : other).Post("/api/v1/users/alice@example.com/revoke-sessions").status,
        204);
    EXPECT_EQ(RolesOn(maker, session), kLoggedOut);
    EXPECT_EQ(RolesOn(other, session), kLoggedOut);
  }
}

TEST_P(SharedLoginTest, C18AnOutageAdmitsNobodyAndFakesNoLogout) {
  flags["database-request-timeout"] = "3s";
  Start();
  const HttpHeaders session = CookieOf(LogIn(a()));
  TakeStoreAway();
  EXPECT_EQ(RolesOn(a(), session), "401 state store unavailable");
  EXPECT_EQ(a().Get("/api/v1/fleet", session).Header("retry-after"), "1");
  EXPECT_EQ(a().Get("/healthz").status, 200);
  EXPECT_TRUE(Eventually([this] { return a().Get("/readyz").status == 503; }));
  EXPECT_THAT(CookieOf(LogIn(a()))[0].second, testing::StartsWith("halo_oidc_"));
  EXPECT_EQ(a().Post("/auth/logout", "", session).status, 503);
  BringStoreBack();
  EXPECT_EQ(RolesOn(a(), session), kViewer);
}

TEST_P(SharedLoginTest, ABrokenAuditStopsNoLoginLogoutOrRevocation) {
  Start();
  const Device device = Enroll();
  Must(support::Sql(store->owner_url(),
                    "alter table halo_journal add check (stream_id <> 1) not valid"));
  HttpHeaders session = CookieOf(LogIn(a()));
  EXPECT_EQ(RolesOn(a(), session), kViewer);
  EXPECT_EQ(a().Post("/auth/logout", "", session).status, 204);
  EXPECT_EQ(RolesOn(a(), session), kLoggedOut);
  session = CookieOf(LogIn(a()));
  EXPECT_EQ(a().Post("/api/v1/users/alice@example.com/revoke-sessions").At("/outcome"), "done");
  EXPECT_EQ(RolesOn(a(), session), kLoggedOut);
  EXPECT_EQ(Revoke(a(), device.id).At("/outcome"), "done");
  EXPECT_EQ(AskRing(a(), device.token).status, 401);
}

class LoginTamperingTest : public LoginTest {};
ON_STORES(LoginTamperingTest, "Files");

// Replaces, inserts or removes a character, or cuts the text off.
std::string TamperedText(const std::string& text, engine::Random& random) {
  constexpr std::string_view kCharacters = "ABCDQRSTghijwxyz0123456789-_.=+/%\"";
  std::string changed = text;
  while (changed == text) {
    const std::size_t removed = random.Below(8) == 0 ? text.size() : random.Below(2);
    changed.replace(random.Below(text.size() + 1), removed, random.Below(2),
                    kCharacters[random.Below(kCharacters.size())]);
  }
  return changed;
}

TEST_P(LoginTamperingTest, NoneOf2000CookiesAnd800LoginsGetsIn) {
  support::SeededRandom random;
  Start();
  const HttpHeaders session = CookieOf(LogIn(a()));
  ASSERT_EQ(RolesOn(a(), session), kViewer);
  for (int i = 0; i < 2000; ++i) {
    ASSERT_EQ(RolesOn(a(), {{"Cookie", TamperedText(session[0].second, random)}}), kLoggedOut);
  }
  for (std::size_t i = 0; i < 800; ++i) {
    Attempt attempt = Begin();
    std::string token = key.Token(Claims(attempt));
    std::string& part = *std::array{&attempt.cookie, &attempt.state, &attempt.nonce, &token}[i % 4];
    part = TamperedText(part, random);
    const Answer answer =
        Finish(a(), attempt, &part == &token ? token : key.Token(Claims(attempt)));
    ASSERT_EQ(answer.status, i % 4 < 2 ? 400 : 401) << part;
    ASSERT_THAT(answer.Header("set-cookie"), Not(HasSubstr("halo_session")));
  }
}

}  // namespace
}  // namespace plane
