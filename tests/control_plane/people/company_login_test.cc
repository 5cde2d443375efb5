// Logins with the claims, browsers and faults that companies have.

#include "api/control/people/cookie.h"
#include "api/identity/base64.h"
#include "engine/base/sha256.h"
#include "tests/control_plane/people/stand_in.h"
#include "tests/support/certificate.h"

namespace plane {
namespace {

using testing::AllOf;

constexpr char kAliceWithoutRole[] = "alice@example.com []";
constexpr char kAliceAsAdmin[] = R"(alice@example.com ["admin"])";

class CompanyLoginTest : public StandInPlane {
 protected:
  void SetUp() override {
    StandInPlane::SetUp();
    Configure("");
  }
  // `more` are further members of `identity`, in YAML's flow style.
  void Configure(const std::string& more, const std::string& admins = "admins") const {
    SetIdentity("identity: {clientID: halo, issuer: '" + provider.origin() + "', adminGroups: ['" +
                admins + "'], " + more + "}");
  }
  // The arguments are the members of two JSON objects.
  std::string LogInWith(const std::string& id_token, const std::string& user_info = "") {
    provider.Change(R"({"idToken":{"openid":{)" + id_token + R"(}},"userInfo":{"openid":{)" +
                    user_info + "}}}");
    return browser.LogIn(provider);
  }
  static std::string Verified(const std::string& address = kAlice) {
    return R"("email_verified":true,"email":")" + address + "\"";
  }
  std::string ScopeAsked() { return RedirectParameter(browser.Begin(), "scope"); }

  ProviderStandIn provider{"{}"};
  LoginBrowser browser{a()};
};
ON_STORES(CompanyLoginTest, "Files");

TEST_P(CompanyLoginTest, AnyClaimMayBeAtUserInfoAlone) {
  Start();
  const std::string address = R"("email":"alice@example.com")";
  EXPECT_EQ(LogInWith(address, Verified()), kAliceWithoutRole);
  EXPECT_EQ(LogInWith("", Verified()), kAliceWithoutRole);
  EXPECT_EQ(LogInWith(Verified(), R"("groups":["admins"])"), kAliceAsAdmin);
  EXPECT_EQ(LogInWith(address + R"(,"groups":[])", Verified() + R"(,"groups":["admins"])"),
            kAliceWithoutRole);
  EXPECT_THAT(LogInWith(address, Verified(kCarol)), HasSubstr("403 the email address is not"));
  EXPECT_THAT(LogInWith(R"("email_verified":true)", address), HasSubstr("403 the email address"));
  EXPECT_THAT(LogInWith(address + R"(,"email_verified":false)", Verified()), HasSubstr("403"));
  EXPECT_EQ(LogInWith(Verified(), R"("sub":"other","groups":["admins"])"), kAliceWithoutRole);
  EXPECT_THAT(LogLine("without UserInfo"), HasSubstr("another subject"));
  Configure("requireAmr: mfa");
  EXPECT_EQ(LogInWith(Verified() + R"(,"groups":[])", R"("amr":["mfa"])"), kAliceWithoutRole);
}

TEST_P(CompanyLoginTest, TheScopesFollowDiscoveryAndThePolicy) {
  provider.Change(R"({"scopes":["openid","profile","email","groups"]})");
  Start();
  ASSERT_EQ(ScopeAsked(), "openid profile email groups");
  EXPECT_EQ(browser.LogIn(provider), kAliceWithoutRole);
  EXPECT_THAT(LogLine("a login has no groups claim"),
              AllOf(HasSubstr(kAlice), HasSubstr("identity.scopes"), HasSubstr("email_verified")));
  provider.Change(R"({"accepts":["openid"]})");
  EXPECT_THAT(browser.LogIn(provider), HasSubstr("401 identity provider error: invalid_scope"));
  Configure("scopes: [roles, email]");
  EXPECT_EQ(ScopeAsked(), "openid profile email roles");
  Configure("scopes: [openid, 'a&b']");
  EXPECT_EQ(ScopeAsked(), "openid a&b");
}

TEST_P(CompanyLoginTest, EntrasClaimVerifiesAnAddressAndARefusalNamesTheSetting) {
  Start();
  const std::string address = R"("email":"alice@example.com")";
  EXPECT_EQ(LogInWith(address + R"(,"xms_edov":true)"), kAliceWithoutRole);
  EXPECT_EQ(LogInWith(address + R"(,"xms_edov":"1")"), kAliceWithoutRole);
  for (const std::string& claims :
       {address, address + R"(,"xms_edov":"0")", std::string(R"("upn":"alice")"),
        address + R"(,"xms_edov":true,"email_verified":false)"}) {
    ASSERT_THAT(LogInWith(claims), AllOf(HasSubstr("403 "), HasSubstr("identity.userClaim")));
  }
  EXPECT_THAT(LogLine("the claim email is missing"), HasSubstr("upn"));
}

TEST_P(CompanyLoginTest, OnlyAllowedDomainsGetIn) {
  Start();
  Configure("allowedDomains: [Example.com]");
  ASSERT_EQ(LogInWith(Verified()), kAliceWithoutRole);
  for (const char* address : {"m@gmail.com", "m@notexample.com", "m@sub.example.com", "example.com",
                              "m@example.com.example.net", "m@example.com@example.net", "m@"}) {
    EXPECT_THAT(LogInWith(Verified(address)),
                AllOf(HasSubstr("403 "), HasSubstr("allowedDomains")));
  }
  EXPECT_EQ(a().Get("/api/v1/audit?action=login.denied").At("/entries/0/details/reason"), "domain");
  Configure("allowedDomains: example.com, userClaim: sub");
  EXPECT_EQ(LogInWith(R"("groups":[])", Verified()), "248289761001 []");
  EXPECT_THAT(LogInWith(R"("email":"alice@example.com")"), HasSubstr("403 "));
  for (const std::string blank : {"", "[]", "[null]"}) {
    Configure("allowedDomains: " + blank);
    EXPECT_THAT(LogInWith(Verified()), HasSubstr("403 the domain of")) << blank;
  }
}

TEST_P(CompanyLoginTest, EveryRequiredClaimMustMatch) {
  Start();
  Configure("requiredClaims: {acct: 0, org.teams: [a, b]}");
  const std::string member = Verified() + R"(,"groups":[],"acct":0)";
  ASSERT_EQ(LogInWith(member, R"("org":{"teams":["x","b"]})"), kAliceWithoutRole);
  EXPECT_THAT(LogInWith(member), HasSubstr("403 the claim org.teams"));
  EXPECT_THAT(LogInWith(member, R"("org":{"teams":"ab"})"), HasSubstr("403 the claim org.teams"));
  EXPECT_THAT(LogInWith(Verified(), R"("acct":1,"org":{"teams":"a"})"),
              HasSubstr("403 the claim acct"));
  for (const std::string blank : {"", "{}", "{hd: }", "{hd: ''}", "{hd: []}", "{hd: [a, '']}"}) {
    Configure("requiredClaims: " + blank);
    EXPECT_THAT(LogInWith(member + R"(,"hd":"","org":{"teams":"a"})"),
                AllOf(HasSubstr("403 "), HasSubstr("requiredClaims")))
        << blank;
  }
}

TEST_P(CompanyLoginTest, PathsLeadIntoClaims) {
  Configure("userClaim: person.login, groupsClaim: resource_access.halo.roles");
  Start();
  EXPECT_EQ(LogInWith(R"("person":{"login":"al"},"resource_access":{"account":{}})",
                      R"("resource_access":{"halo":{"roles":["admins"]}})"),
            R"(al ["admin"])");
}

TEST_P(CompanyLoginTest, AGroupWithCommasIsOneGroup) {
  const auto groups_after = [this](const std::string& text) {
    LogInWith(Verified() + R"(,"groups":")" + text + "\"");
    return browser.Visit("/api/v1/me").At("/groups");
  };
  Configure("", "Sales, EMEA");
  Start();
  EXPECT_EQ(groups_after("CN=Admins,OU=Groups"), R"(["CN=Admins,OU=Groups"])");
  EXPECT_EQ(groups_after("Sales, EMEA"), R"(["Sales, EMEA"])");
  EXPECT_EQ(groups_after("admins, team=x"), R"(["admins","team=x"])");
  EXPECT_EQ(groups_after(R"(CN=x\\,admins, Y=z)"), R"(["CN=x,admins","Y=z"])");
  EXPECT_EQ(groups_after(R"(CN=\"x,admins,y\", Y=z)"), R"(["CN=\"x,admins,y\"","Y=z"])");
  EXPECT_EQ(groups_after("a, b"), R"(["a","b"])");
  flags["dev-insecure-user"] = kAlice;
  for (const auto& [flag, groups] :
       HttpHeaders{{"CN=Admins,OU=Groups", R"(["CN=Admins,OU=Groups"])"},
                   {R"(["a, b","c"])", R"(["a, b","c"])"}}) {
    flags["dev-insecure-groups"] = flag;
    Start();
    EXPECT_EQ(a().Get("/api/v1/me", {}).At("/groups"), groups);
  }
}

TEST_P(CompanyLoginTest, TwoTabsAndTheBackButtonWork) {
  flags["log-level"] = "info";
  Start();
  const Answer older = browser.Begin();
  const Answer newer = browser.Begin();
  for (const Answer* tab : {&older, &newer}) {
    EXPECT_THAT(browser.Finish(provider, *tab).Header("set-cookie"), HasSubstr("halo_session="));
  }
  EXPECT_EQ(browser.cookies.size(), 1U);
  for (int i = 0; i < 11; ++i) {
    ASSERT_EQ(browser.Finish(provider, older).Header("location"), "/");
  }
  EXPECT_EQ(browser.Who(), kAliceWithoutRole);
  EXPECT_THAT(LogLine("goes to the console"), HasSubstr("missing login state"));

  browser.cookies.clear();
  Answer last;
  for (int i = 0; i < 9; ++i) {
    last = browser.Begin();
  }
  EXPECT_EQ(browser.cookies.size(), 6U);
  EXPECT_EQ(browser.Finish(provider, older).Said(), "400 missing login state");
  EXPECT_EQ(browser.Finish(provider, last).Header("location"), "/");
}

TEST_P(CompanyLoginTest, TheCookieOfOneLoginDoesNotFinishAnother) {
  Start();
  browser.Begin();
  const Answer other = a().Get("/auth/login", {});
  browser.cookies.at(0).name = "halo_oidc_" + RedirectParameter(other, "state");
  EXPECT_EQ(browser.Finish(provider, other).Said(), "400 state mismatch");
}

TEST_P(CompanyLoginTest, ABrowserGetsAPageInWhichTheProvidersWordsStayText) {
  Start();
  const Answer begun = a().Get("/auth/login", {});
  const HttpHeaders as_browser = {{"Accept", "text/html,*/*;q=0.8"}, CookieOf(begun)[0]};
  const Answer page =
      a().Get("/auth/callback?error=access_denied&error_description=%3Cb%3ENot+assigned&state=" +
                  RedirectParameter(begun, "state"),
              as_browser);
  EXPECT_EQ(page.status, 401);
  ASSERT_EQ(page.Header("content-type"), "text/html; charset=utf-8");
  EXPECT_THAT(page.body, AllOf(HasSubstr("access_denied: &lt;b&gt;Not assigned"),
                               HasSubstr("href=\"/\""), HasSubstr(page.Header("x-request-id"))));
  EXPECT_THAT(LogLine("<b>Not assigned"),
              AllOf(HasSubstr(page.Header("x-request-id")), testing::Not(HasSubstr("system@"))));
  EXPECT_THAT(a().Get("/auth/link?code=x", as_browser).body, HasSubstr("<strong>the link is"));
  for (int i = 0; i < 8; ++i) {
    EXPECT_THAT(a().Get("/auth/callback", as_browser).body, HasSubstr("ten minutes"));
  }
  EXPECT_THAT(a().Get("/auth/callback", as_browser).body, HasSubstr("Wait a minute"));
  EXPECT_EQ(a().Get("/auth/callback", {}).Said(), "429 too many failed logins");
  SetIdentity("");
  EXPECT_THAT(a().Get("/auth/login", as_browser).body, HasSubstr("<strong>login unavailable"));
}

TEST_P(CompanyLoginTest, TheLogSaysWhatWasFoundAndWhatToChange) {
  provider.Change(R"({"issuer":"/"})");
  Start();
  EXPECT_EQ(browser.LogIn(provider), "503 login unavailable");
  ASSERT_THAT(LogLine("login unavailable"),
              AllOf(HasSubstr("identity.issuer"), HasSubstr(provider.origin() + "/\\\", not")));
  provider.Change(R"({"issuer":""})");
  EXPECT_EQ(LogInWith(R"("aud":"another-client")"), "401 id token invalid");
  EXPECT_THAT(LogLine("id token invalid"),
              AllOf(HasSubstr("another-client"), HasSubstr("clientID")));
  provider.Change(R"({"faults":{"/token":{"status":401,"body":{"error":"invalid_client",)"
                  R"("error_description":"AADSTS7000222: s3cr3t~of+the/client is expired"}}}})");
  for (int i = 0; i < 11; ++i) {
    ASSERT_EQ(browser.LogIn(provider), "401 code exchange failed");
  }
  EXPECT_THAT(LogLine("code exchange failed"),
              AllOf(HasSubstr("AADSTS7000222: *** is expired"), HasSubstr("oidcClientSecretFile")));
}

TEST_P(CompanyLoginTest, AnOutageChargesNobodyAndDiscoveryIsReadAgain) {
  Start();
  for (const std::string path : {"/token", "/keys", "/userinfo"}) {
    for (const char* status : {"503", "502", "429", "500"}) {
      provider.Change((R"({"faults":{")" + path).append(R"(":{"status":)").append(status) + "}}}");
      EXPECT_EQ(browser.LogIn(provider), "503 login unavailable") << path << " " << status;
    }
  }
  EXPECT_THAT(LogLine("/userinfo answered"), HasSubstr("the ID token lacks a claim"));
  const std::string state = RedirectParameter(browser.Begin(), "state");
  EXPECT_EQ(browser.Visit("/auth/callback?error=temporarily_unavailable&state=" + state).status,
            503);
  provider.Change(R"({"faults":{"/.well-known/openid-configuration":{"status":503}}})");
  EXPECT_EQ(browser.LogIn(provider), kAliceWithoutRole);
  provider.Change(R"({"faults":{},"keys":"/moved"})");
  EXPECT_EQ(browser.LogIn(provider), kAliceWithoutRole);
}

TEST_P(CompanyLoginTest, CodesThatTheProviderRefusesAreFailedAttempts) {
  provider.Change(R"({"auth":"basic"})");
  Start();
  for (int i = 0; i < 11; ++i) {
    const std::string state = RedirectParameter(browser.Begin(), "state");
    EXPECT_EQ(browser.Visit("/auth/callback?code=guess&state=" + state).status, i < 10 ? 401 : 429);
  }
}

TEST_P(CompanyLoginTest, RedirectsAndCookiesHaveThePathOfTheBaseUrl) {
  portal["baseURL"] = "https://tools.example.com/halo";
  browser.base = "/halo";
  Start();
  EXPECT_EQ(RedirectParameter(browser.Begin(), "redirect_uri"),
            "https://tools.example.com/halo/auth/callback");
  ASSERT_EQ(browser.LogIn(provider), kAliceWithoutRole);
  EXPECT_EQ(browser.cookies.at(0).path, "/halo");
  const HttpHeaders from_console = {{"Origin", "https://tools.example.com"},
                                    {"Host", "tools.example.com"}};
  EXPECT_THAT(a().Post("/auth/logout", "", from_console).Header("set-cookie"),
              HasSubstr("halo_session=; Path=/halo;"));
  EXPECT_EQ(a().Get(a().Post("/api/v1/login-links").At("/path"), {}).Header("location"), "/halo/");
  EXPECT_THAT(a().Get("/auth/callback", {{"Accept", "text/html"}}).body, HasSubstr("\"/halo/\""));
  EXPECT_EQ(a().Post("/auth/callback", "code=a%0Ab&other=c", {}).Header("location"),
            "/halo/auth/callback?code=a%0Ab");
  const std::string token = R"({"token":")" + As(kAlice)[0].second.substr(7) + "\"}";
  EXPECT_THAT(a().Post("/auth/token", token, from_console).Header("set-cookie"),
              HasSubstr("; Path=/halo;"));
  EXPECT_THAT(a().Post("/auth/token", token, {{"Origin", a().server->url()}}).Header("set-cookie"),
              HasSubstr("; Path=/;"));
}

TEST_P(CompanyLoginTest, TheCookiesPathDoesNotDependOnHowTheBaseUrlIsSpelled) {
  portal["baseURL"] = "https://Tools.example.com:443/halo";
  Start();
  const HttpHeaders from_console = {{"Origin", "https://tools.example.com"},
                                    {"Host", "tools.example.com"}};
  EXPECT_THAT(a().Post("/auth/logout", "", from_console).Header("set-cookie"),
              HasSubstr("halo_session=; Path=/halo;"));
}

TEST_P(CompanyLoginTest, AProviderMayHaveAPrivateAuthorityAndWantAToken) {
  const support::Certificate made = Must(support::MakeCertificate());
  const std::string authority = Write("ca.pem", made.certificate);
  const ProviderStandIn inside(
      R"({"bearer":"for-keys","userInfo":{"openid":{"groups":["admins"]}}})",
      Must(api::TlsContext::Load({authority, Write("ca.key", made.key)})));
  const std::string identity =
      "identity:\n  clientID: halo\n  adminGroups: [admins]\n  issuer: " + inside.origin();
  SetIdentity(identity);
  Start();
  EXPECT_EQ(browser.LogIn(inside), "503 login unavailable");
  ASSERT_THAT(LogLine("login unavailable"), HasSubstr("caFile"));
  SetIdentity(identity + "\n  caFile: " + authority);
  EXPECT_EQ(browser.LogIn(inside), "503 login unavailable");
  EXPECT_THAT(LogLine("answered 401"), HasSubstr("issuerTokenFiles"));
  portal["issuerTokenFiles"] = api::JsonObject{{inside.origin(), Write("bearer", "for-keys\n")}};
  Start();
  EXPECT_EQ(browser.LogIn(inside), kAliceAsAdmin);
}

// A replica of the previous release reads and writes the same cookies, with these members.
TEST_P(CompanyLoginTest, TheCookiesOfBothReleasesWork) {
  const auto sealed = [](const std::string& json) {
    const std::string body = api::EncodeBase64Url(json);
    return body + "." + api::CookieMac(kSessionKey, body);
  };
  Start();
  browser.cookies = {
      {"halo_session",
       sealed(R"({"s":"alice@example.com","g":["admins"],"t":1,"e":4102444800,"r":0})"), "/"}};
  EXPECT_EQ(browser.Who(), kAliceAsAdmin);
  browser.cookies = {
      {"halo_oidc_s", sealed(R"({"st":"s","n":"n","v":"v","e":4102444800})"), "/auth"}};
  Answer begun;
  begun.headers["location"] =
      provider.origin() +
      "/authorize?client_id=halo&scope=openid+profile+email&state=s&nonce=n"
      "&redirect_uri=https://halo.example.com/auth/callback&code_challenge=" +
      api::EncodeBase64Url(engine::Sha256Of("v"));
  browser.Finish(provider, begun);
  EXPECT_EQ(browser.Who(), kAliceWithoutRole);

  begun = browser.Begin();
  ASSERT_EQ(browser.cookies.back().name, "halo_oidc_" + RedirectParameter(begun, "state"));
  EXPECT_EQ(api::OpenCookie(browser.cookies.back().value, kSessionKey, {}).value().state,
            RedirectParameter(begun, "state"));
}

}  // namespace
}  // namespace plane
