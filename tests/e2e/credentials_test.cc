// Operators' tokens, issuers' keys and tenants, from the configuration to the answer.

#include <absl/strings/str_format.h>

#include "tests/e2e/deployment.h"
#include "tests/support/key_server.h"
#include "tests/support/token_key.h"

namespace deployment {
namespace {

using support::TokenKey;

constexpr char kClaimTenants[] = R"(
  tenant:
    enabled: true
    claims_enabled: true
    system_header: X-System
    dimensions: [{header: X-Org, key: org, claim: org_id, required: true}, {key: project}]
)";

HttpHeaders SignedBy(const TokenKey& key, const std::string& claims = R"("sub":"ann")") {
  const std::string payload =
      absl::StrFormat(R"({"iss":"https://issuer.example","aud":"halo","exp":4102444800,)"
                      R"("email":"ann@x.example",%s})",
                      claims);
  return {{"Authorization", "Bearer " + key.Token(payload)}};
}

HttpHeaders Plus(HttpHeaders headers, const std::string& name, const std::string& value) {
  headers.emplace_back(name, value);
  return headers;
}

class CredentialsTest : public DeploymentTest {
 protected:
  absl::Status StartWithIssuer(const std::string& keys, const std::string& more = "") {
    const std::string yaml = absl::StrFormat(
        "server:\n  jwt: {configs: [{issuer_url: 'https://issuer.example', audience: halo, %s}]}%s",
        keys, more);
    return Start({"--config", Write("config.yaml", yaml)});
  }
  absl::Status StartWithClaims() {
    return StartWithIssuer("jwk_cert_file: " + Write("keys", "\xEF\xBB\xBF" + key_set_),
                           kClaimTenants);
  }

  const TokenKey key_ = TokenKey::Make("ES256", "k");
  const std::string key_set_ = support::KeySetText({&key_});
};

TEST_F(CredentialsTest, TheBearerSchemeMayHaveAnyCaseAndSpacing) {
  ASSERT_OK(Start({"--admin-token-file", Write("tokens", "ops:the-secret-of-ops\n")}));
  int number = 0;
  for (const std::string scheme : {"bearer ", "BEARER  ", "Bearer\t"}) {
    const HttpHeaders headers = {{"authorization", scheme + "the-secret-of-ops"}};
    EXPECT_EQ(Get("/api/v1/killswitch", headers).status, 200);
    const HttpResponse made = Call(NewCluster(absl::StrFormat("new%d", ++number), headers));
    EXPECT_EQ(StringMember(made.body, "created_by"), "ops");
  }
}

TEST_F(CredentialsTest, TheTokenFileIsReadAsMeantAndReloaded) {
  ASSERT_OK(Start(
      {"--admin-token-file", Write("tokens", "\xEF\xBB\xBFops: the-first-of-two-tokens\r\n")}));
  const HttpHeaders first = {{"Authorization", "Bearer the-first-of-two-tokens"}};
  const HttpHeaders second = {{"Authorization", "Bearer the-second-of-two-tokens"}};
  ASSERT_EQ(StringMember(Call(NewCluster("one", first)).body, "created_by"), "ops");
  Write("tokens", "ann:the-second-of-two-tokens\n");
  EXPECT_TRUE(
      support::WaitFor([&] { return Get("/api/v1/audit", second).status == 200; }, Patience()));
  // The wait may have used up this address's failed attempts.
  EXPECT_THAT(Get("/api/v1/audit", first).status, testing::AnyOf(401, 429));
}

TEST_F(CredentialsTest, AnOperatorNeedsNoGateway) {
  const std::string config = Write("config.yaml", R"(server:
  jwt: {enabled: false}
  tenant:
    enabled: true
    system_header: X-System
    dimensions: [{header: X-Org, key: org, required: true}]
)");
  ASSERT_OK(Start({"--config", config, "--trusted-proxy-cidrs", "192.0.2.0/24"}));
  const HttpHeaders admin = HaloServer::Admin();
  const HttpHeaders acme = Plus(admin, "X-Org", "acme");
  const HttpResponse made = Call(NewCluster("one", acme));
  ASSERT_EQ(StringMember(made.body, "org"), "acme") << made.body;
  const std::string href = StringMember(made.body, "href");
  for (const std::string& path :
       {href, href + "/history", href + "?as_of=" + made.Header("x-halo-tx")}) {
    EXPECT_EQ(Get(path, acme).status, 200) << path;
    EXPECT_EQ(Get(path, admin).status, 200) << path;
    EXPECT_EQ(Get(path, Plus(admin, "X-Org", "other")).status, 404) << path;
    EXPECT_EQ(Get(path, {{"Authorization", "Bearer wrong"}, {"X-Org", "acme"}}).status, 403)
        << path;
  }
  EXPECT_EQ(Call(NewCluster("no-tenant", admin)).status, 403);
  EXPECT_EQ(Call({"DELETE", href, "", admin}).status, 202);
}

TEST_F(CredentialsTest, TenantsComeFromClaimsAndHeadersAreIgnored) {
  ASSERT_OK(StartWithClaims());
  const HttpHeaders acme = SignedBy(key_, R"("org_id":"acme","project":"p","hf_system":"false")");
  const HttpResponse made = Call(NewCluster("one", Plus(acme, "X-Org", "other")));
  ASSERT_THAT(made.body, HasSubstr(R"("tenancy":{"org":"acme","project":"p"})"));
  const std::string href = StringMember(made.body, "href");
  const HttpHeaders other = SignedBy(key_, R"("org_id":"other")");
  EXPECT_EQ(Get(href, Plus(other, "X-Org", "acme")).status, 404);
  EXPECT_EQ(Get(href, Plus(other, "X-System", "true")).status, 404);
  EXPECT_EQ(Get(href, SignedBy(key_, R"("org_id":"acme")")).status, 200);
  EXPECT_EQ(Get(href, HaloServer::Admin()).status, 200);
  const HttpHeaders system = SignedBy(key_, R"("hf_system":"true")");
  EXPECT_EQ(Get(href, system).status, 200);
  EXPECT_EQ(Call(NewCluster("two", system)).status, 403);
  EXPECT_NE(Call({"POST", href + "/statuses", "{}", system}).status, 403);
}

TEST_F(CredentialsTest, AMissingOrMalformedTenantClaimIsForbidden) {
  ASSERT_OK(StartWithClaims());
  for (const char* claims : {R"("project":"p")", R"("org":"acme")", R"("org_id":"")",
                             R"("org_id":"a b")", R"("org_id":"acme","project":[7])"}) {
    EXPECT_EQ(Get(kClustersPath, Plus(SignedBy(key_, claims), "X-Org", "acme")).status, 403)
        << claims;
  }
}

TEST_F(CredentialsTest, TheKeyServerGetsTheConfiguredToken) {
  const support::KeyServer keys(key_set_);
  ASSERT_OK(StartWithIssuer(absl::StrFormat("jwk_cert_url: '%s', jwk_cert_token_file: %s",
                                            keys.url(), Write("token", "account\n"))));
  EXPECT_EQ(Get(kClustersPath, SignedBy(key_)).status, 200);
  EXPECT_EQ(keys.authorization(), "Bearer account");
}

TEST_F(CredentialsTest, ABadSignatureUnderAKnownKidFetchesKeysOnce) {
  support::KeyServer keys(key_set_);
  ASSERT_OK(StartWithIssuer("jwk_cert_url: '" + keys.url() + "'"));
  const auto has_fetched = [&] {
    return Get("/metrics").body.find("\nhalo_jwks_fetches_total 1") != std::string::npos;
  };
  ASSERT_TRUE(support::WaitFor(has_fetched, Patience()));
  const TokenKey replaced = TokenKey::Make("ES256", key_.kid());
  keys.Set(support::KeySetText({&replaced}));
  ASSERT_TRUE(support::WaitFor([&] { return Get(kClustersPath, SignedBy(replaced)).status == 200; },
                               Patience()));
  EXPECT_EQ(Get(kClustersPath, SignedBy(key_)).status, 401);
  EXPECT_EQ(keys.asked(), 2);
}

}  // namespace
}  // namespace deployment
