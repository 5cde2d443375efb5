#include <absl/strings/str_format.h>

#include "api/control/people/cookie.h"
#include "api/identity/base64.h"
#include "engine/base/thread.h"
#include "tests/control_plane/tokens/fixture.h"

namespace plane {
namespace {

constexpr char kNoWorkloadRule[] =
    "400 invalid_grant: no workloads rule matches the token's claims";

std::string TimeClaim(const char* name, int from_now) {
  return absl::StrFormat(R"({"%s":%d})", name, UnixSeconds() + from_now);
}

class CiExchangeTest : public TokenPlane {};
ON_BOTH_STORES(CiExchangeTest);

TEST_P(CiExchangeTest, C52ATokenIsExchangedOnce) {
  StartTwo();
  for (int round = 0; round < 10; ++round) {
    const std::string token = CiToken();
    std::vector<std::string> outcomes(4);
    std::vector<engine::Thread> clients(outcomes.size());
    for (std::size_t i = 0; i < clients.size(); ++i) {
      clients[i] = engine::Thread("client", [&, i] {
        outcomes[i] = OAuthOutcome(ExchangeOn(i % 2 == 0 ? a() : b(), token));
      });
    }
    clients.clear();
    EXPECT_EQ(std::ranges::count(outcomes, "200"), 1);
    EXPECT_EQ(std::ranges::count(outcomes, kTokenReplayed), 3);
  }
  EXPECT_EQ(AuditCount("workload.token.exchange"), 10);
  EXPECT_EQ(AuditCount("workload.token.denied"), 1);
  // Each ECDSA signature of the same claims is different.
  const std::string claims = CiClaims(R"({"jti":null,"exp":1e300})");
  EXPECT_EQ(ExchangeOn(a(), ci_key.Token(claims)).status, 200);
  EXPECT_EQ(ExchangeOn(a(), CiToken(R"({"jti":null})")).status, 200);
  Start();
  EXPECT_EQ(OAuthOutcome(ExchangeOn(a(), ci_key.Token(claims))), kTokenReplayed);
}

TEST_P(CiExchangeTest, GV14TheCredentialAndTheAuditHaveExactlyTheListedFields) {
  Start();
  const Answer answer =
      PostExchange(a(), ExchangeBody(CiToken(R"({"jti":"j1"})") + "\n"), {}, "/oauth/token");
  EXPECT_EQ(answer.Header("cache-control"), "no-store");
  EXPECT_EQ(PatchedJson(answer.json, R"({"access_token":null})"),
            R"({"expires_in":900,"gateway_url":"https://gateway.example.com","groups":["ci"],)"
            R"("issued_token_type":"urn:ietf:params:oauth:token-type:jwt","ring":"canary",)"
            R"("rule":"main","subject":"workload:ci:acme/app","token_type":"Bearer"})");
  const Answer claims = VerifiedClaims(CredentialIn(answer));
  const std::int64_t issued = std::stoll(claims.At("/iat"));
  EXPECT_EQ(claims.At("/jti").size(), 22U);
  EXPECT_EQ(PatchedJson(claims.json, R"({"jti":null,"iat":null})"),
            absl::StrFormat(R"({"aud":"halos-gateway","exp":%d,"groups":["ci"],"iss":"halos",)"
                            R"("kind":"workload","nbf":%d,"rule":"main","sub":"%s"})",
                            issued + 900, issued, kAppWorkload));
  EXPECT_EQ(LastAudit("workload.token.exchange"),
            "workload:ci:acme/app main ciSubject=job-7 claim.ref=main claim.repository=acme/app "
            "expires=" +
                engine::FormatTimestamp({(issued + 900) * 1'000'000}) +
                " groups=ci issuer=ci jti=j1 ring=canary rule=main ttl=15m0s");
}

TEST_P(CiExchangeTest, GV15OnlyForgeriesAreCharged) {
  Start();
  for (const std::string& changes : std::vector<std::string>{
           R"({"aud":"special"})", R"({"iat":null})", R"({"exp":null})", R"({"nbf":"0"})",
           TimeClaim("exp", -1), TimeClaim("iat", 360), TimeClaim("nbf", 600)}) {
    EXPECT_EQ(OAuthOutcome(ExchangeOn(a(), CiToken(changes))), kTokenRejected) << changes;
    EXPECT_EQ(OAuthOutcome(ExchangeOn(a(), CiToken(changes))), kTokenRejected) << changes;
  }
  EXPECT_EQ(OAuthOutcome(ExchangeOn(a(), "malformed")), kTokenRejected);
  const std::string payload = "." + api::EncodeBase64Url(CiClaims());
  const std::string hmac = api::EncodeBase64Url(R"({"alg":"HS256","kid":"first"})") + payload;
  int address = 0;
  for (const std::string& forged : {api::EncodeBase64Url(R"({"alg":"none"})") + payload + ".",
                                    hmac + "." + api::CookieMac(ci_key.Jwk(), hmac),
                                    support::TokenKey::Make("ES256", "first").Token(CiClaims()),
                                    CiToken(R"({"iss":")" + issuer.issuer() + "/\"}")}) {
    const HttpHeaders from = From("192.0.2." + std::to_string(++address));
    for (int i = 0; i < 10; ++i) {
      ASSERT_EQ(OAuthOutcome(ExchangeOn(a(), forged, from)), kTokenRejected);
    }
    EXPECT_EQ(ExchangeOn(a(), forged, from).Said(), "429 slow_down");
    EXPECT_EQ(PostExchange(a(), "a=b", from).Header("retry-after"), "60");
    EXPECT_EQ(
        ExchangeOn(a(), support::TokenKey::Make("ES256", "new").Token(CiClaims()), from).status,
        429);
    EXPECT_EQ(ExchangeOn(a(), CiToken(TimeClaim("iat", 290)), from).status, 200);
    EXPECT_EQ(DelegateOn(a(), forged, "planner", from).status, 400);
  }
  EXPECT_EQ(issuer.asked(), 1);
  EXPECT_EQ(AuditCount("workload.token.denied"), 0);
  Must(a().server->Stop());
  EXPECT_THAT(a().server->process().Stderr(), HasSubstr("no key of its issuer signed it"));
  EXPECT_THAT(a().server->process().Stderr(), Not(HasSubstr(payload.substr(1, 16))));
}

TEST_P(CiExchangeTest, GV16AnUnpinnedRuleIsRefusedAndTheUnchangedRulesServe) {
  Start();
  Replace("policy/halos.yaml", "{repository: acme/app}", "{repository: acme*}");
  ASSERT_TRUE(
      Eventually([&] { return a().Get("/api/v1/policy").Header("x-policy-stale") == "1"; }));
  EXPECT_EQ(OAuthOutcome(ExchangeOn(a(), CiToken(R"({"repository":"acme2"})"))), kNoWorkloadRule);
  EXPECT_EQ(OAuthOutcome(ExchangeOn(a(), CiToken(R"({"ref":"dev"})"))), kNoWorkloadRule);
  EXPECT_EQ(ExchangeOn(a(), CiToken()).At("/rule"), "main");
}

class CiTokenTest : public TokenPlane {
 protected:
  std::string OtherToken() {
    return CiToken(R"({"aud":["special"],"tenant":12345678901,"iss":")" + other_issuer.issuer() +
                   "\"}");
  }
};
ON_STORES(CiTokenTest, "Files");

TEST_P(CiTokenTest, TheFirstMatchingRuleOfTheIssuerDecides) {
  Start();
  for (const std::string change : {R"("repository":"acme/a/b")", R"("repository":["other/app"])",
                                   R"("repository":null)", R"("ref":{})", R"("ref":"a\nb")"}) {
    EXPECT_EQ(OAuthOutcome(ExchangeOn(a(), CiToken(R"({"jti":"j",)" + change + "}"))),
              kNoWorkloadRule)
        << change;
  }
  EXPECT_EQ(LastAudit("workload.token.denied"),
            "ci:job-7 <absent> issuer=ci reason=no workloads rule matches the token's claims");
  EXPECT_EQ(ExchangeOn(a(), CiToken(R"({"jti":"j","ref":"{sub}"})")).At("/subject"),
            "workload:{sub}");
  EXPECT_THAT(LastAudit("workload.token.exchange"), HasSubstr("rule=rest ttl=1h0m0s"));
  EXPECT_EQ(OAuthOutcome(ExchangeOn(a(), CiToken(R"({"jti":"j"})"), From("192.0.2.1"))),
            kTokenReplayed);
  EXPECT_EQ(AuditCount("workload.token.denied"), 2);
  EXPECT_EQ(ExchangeOn(a(), OtherToken()).At("/rule"), "cloud");
}

TEST_P(CiTokenTest, ATokenForAnMcpServerIsRefusedByName) {
  Replace("policy/halos.yaml", "selfService:",
          "mcp: {servers: [{id: wiki, url: 'https://wiki.example.com', auth: {mode: halos}}]}\n"
          "selfService:");
  Start();
  const std::string credential = Workload();
  const auto expect_refused = [this](const std::string& parent) {
    const Answer answer =
        PostExchange(a(), ExchangeBody(parent, "&resource=https://wiki.example.com"));
    EXPECT_EQ(answer.Said(), "400 invalid_target");
    EXPECT_THAT(answer.At("/error_description"), HasSubstr("no tokens for MCP servers"));
  };
  expect_refused(SessionValue(kAlice));
  expect_refused(credential);
  Write("policy/halos.yaml", "org: acme");  // It has neither agents nor workloads.
  expect_refused(SessionValue(kAlice));
}

TEST_P(CiTokenTest, ABadFormDoesNotUseTheTokenUp) {
  Start();
  std::string form = ExchangeBody(CiToken());
  for (const std::string& more : std::vector<std::string>{
           "x", "&actor_token=a", "&requested_token_type=a", "&subject_token=a", "&a=%zz",
           "&a=" + std::string(16384, 'a'), "&actor_id=", "&actor_id=a&actor_harness=a/b",
           "&actor_id=a&actor_harness=" + std::string(65, 'a'),
           "&actor_id=a&actor_session=" + std::string(257, 'a'), "&actor_id=a&expires_in=0",
           "&actor_id=a&expires_in=-1"}) {
    EXPECT_EQ(PostExchange(a(), form + more).Said(), "400 invalid_request") << more;
  }
  EXPECT_EQ(ExchangeOn(a(), "").Said(), "400 invalid_request");
  EXPECT_EQ(a().Post("/oauth/token", "{}", {}).Said(), "400 invalid_request");
  EXPECT_EQ(PostExchange(a(), "grant_type=password").Said(), "400 unsupported_grant_type");
  EXPECT_EQ(PostExchange(a(), form + "&audience=a").Said(), "400 invalid_target");
  form.replace(form.rfind("jwt"), 3, "id_token&audience=halos-gateway&requested_token_type=");
  EXPECT_EQ(PostExchange(a(), form + "urn:ietf:params:oauth:token-type:access_token").status, 200);
}

TEST_P(CiTokenTest, TheRoutesNeedAKeyAndAPolicy) {
  Start();
  const std::string workload = Workload();
  const auto expect = [&](const char* exchange, int egress) {
    Start();
    EXPECT_EQ(ExchangeOn(a(), CiToken()).Said(), exchange);
    EXPECT_EQ(DelegateOn(a(), workload, "planner").Said(), exchange);
    EXPECT_EQ(EgressOn(a(), workload).status, egress);
  };
  Write("policy/halos.yaml", "kind: Halos\norg: acme\n");
  expect("404 unsupported_grant_type", 200);
  flags.erase("policy-dir");
  expect("503 temporarily_unavailable", 503);
  flags.erase("workload-key-file");
  expect("404 unsupported_grant_type", 404);
}

TEST_P(CiTokenTest, NewKeysAreFetchedAndThreeAlgorithmsAreAccepted) {
  Start();
  issuer.Set("", 500);
  EXPECT_EQ(ExchangeOn(a(), CiToken()).Said(), "503 temporarily_unavailable");
  issuer.Set(support::KeySetText({&ci_key}));
  EXPECT_EQ(ExchangeOn(a(), CiToken()).status, 200);
  const auto rsa = support::TokenKey::Make("RS256", "rsa");
  const auto eddsa = support::TokenKey::Make("EdDSA", "ed");
  const auto es384 = support::TokenKey::Make("ES384", "large");
  issuer.Set(support::KeySetText({&rsa, &eddsa, &es384}));
  EXPECT_EQ(ExchangeOn(a(), rsa.Token(CiClaims())).status, 200);
  EXPECT_EQ(ExchangeOn(a(), eddsa.Token(CiClaims())).status, 200);
  EXPECT_EQ(OAuthOutcome(ExchangeOn(a(), es384.Token(CiClaims()))), kTokenRejected);
  EXPECT_EQ(OAuthOutcome(ExchangeOn(a(), CiToken())), kTokenRejected);
}

TEST_P(CiTokenTest, ASlowIssuerDelaysOnlyItsOwnTokens) {
  Start();
  issuer.Hold();
  std::atomic<int> answered = 0;
  std::vector<engine::Thread> clients(32);
  for (engine::Thread& client : clients) {
    client = engine::Thread("client", [&] {
      EXPECT_EQ(ExchangeOn(a(), CiToken()).status, 200);
      ++answered;
    });
  }
  ASSERT_TRUE(Eventually([this] { return issuer.asked() == 1; }));
  const std::string agent = Agent(CredentialIn(ExchangeOn(a(), OtherToken())), "planner");
  EXPECT_EQ(EgressOn(a(), agent).At("/allow"), "true");
  EXPECT_EQ(a().Post("/auth/logout", "", Session(kAlice)).status, 204);
  EXPECT_EQ(answered, 0);
  issuer.Release();
}

}  // namespace
}  // namespace plane
