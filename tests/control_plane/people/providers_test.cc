// Logs in with each recipe of docs/reference/identity-providers.md, at a stand-in of its provider.

#include "api/common/text_file.h"
#include "tests/control_plane/people/stand_in.h"

namespace plane {
namespace {

struct ProviderCase {
  const char* heading;
  const char* description;  // See ProviderStandIn.
  // These changes make the user one whom the provider logs in and the recipe keeps out.
  const char* stranger = nullptr;
  // These changes make the user an ordinary member, who gets in and has no role.
  const char* colleague = nullptr;
};

constexpr ProviderCase kProviderCases[] = {
    // Microsoft identity platform: "Optional claims reference" and "UserInfo endpoint".
    {"Entra ID", R"({
      "issuer": "/aaaabbbb-0000-cccc-1111-dddd2222eeee/v2.0",
      "authorize": "/aaaabbbb-0000-cccc-1111-dddd2222eeee/oauth2/v2.0/authorize",
      "token": "/aaaabbbb-0000-cccc-1111-dddd2222eeee/oauth2/v2.0/token",
      "keys": "/aaaabbbb-0000-cccc-1111-dddd2222eeee/discovery/v2.0/keys",
      "userinfo": "/oidc/userinfo", "client": "00001111-aaaa-2222-bbbb-3333cccc4444",
      "scopes": ["openid", "profile", "email", "offline_access"],
      "key": {"alg": null, "x5t": "k1", "x5c": ["MIIC"]},
      "idToken": {
        "openid": {"ver": "2.0", "tid": "aaaabbbb-0000-cccc-1111-dddd2222eeee",
                   "groups": ["5f2c7a10-93be-4d61-8a07-c41e6b9d3f58"]},
        "profile": {"name": "Alice", "preferred_username": "al@example.onmicrosoft.com"},
        "email": {"email": "alice@example.com", "xms_edov": true}},
      "userInfo": {"profile": {"name": "Alice"}, "email": {"email": "alice@example.com"}}})",
     R"({"idToken": {"email": {"email": "alice@example.com", "xms_edov": false}}})"},
    // Okta: "OpenID Connect & OAuth 2.0 API", on scopes and claims. In the code flow, UserInfo has
    // the claims of the scopes.
    {"Okta", R"({
      "authorize": "/oauth2/v1/authorize", "token": "/oauth2/v1/token", "keys": "/oauth2/v1/keys",
      "userinfo": "/oauth2/v1/userinfo", "client": "0oa1b2c3d4e5f6g7h8i9", "auth": "basic",
      "scopes": ["openid", "email", "profile", "address", "phone", "offline_access", "groups"],
      "idToken": {"openid": {"ver": 1, "amr": ["pwd"]}, "email": {"email": "alice@example.com"}},
      "userInfo": {"email": {"email": "alice@example.com", "email_verified": true},
                   "groups": {"groups": ["Everyone", "Halo Admins"]}}})"},
    // The same, on custom claims. Discovery has no custom scope or claim.
    {"Okta with a custom authorization server", R"({
      "issuer": "/oauth2/default", "authorize": "/oauth2/default/v1/authorize",
      "token": "/oauth2/default/v1/token", "keys": "/oauth2/default/v1/keys",
      "userinfo": "/oauth2/default/v1/userinfo", "client": "0oa1b2c3d4e5f6g7h8i9", "auth": "basic",
      "scopes": ["openid", "profile", "email", "address", "phone", "offline_access"],
      "idToken": {"openid": {"ver": 1}, "email": {"email": "alice@example.com"}},
      "userInfo": {"openid": {"groups": ["Halo Admins"]},
                   "email": {"email": "alice@example.com", "email_verified": true}}})"},
    // Google: "OpenID Connect", on the ID token's payload. claims_test.cc has what depends on
    // Google's own host.
    {"Google", R"({
      "authorize": "/o/oauth2/v2/auth", "keys": "/oauth2/v3/certs", "userinfo": "/v1/userinfo",
      "client": "1234567890-abc.apps.googleusercontent.com",
      "idToken": {"openid": {"azp": "1234567890-abc.apps.googleusercontent.com",
                             "hd": "example.com"},
                  "email": {"email": "alice@example.com", "email_verified": true}}})",
     R"({"idToken": {"email": {"email": "mallory@gmail.com", "email_verified": true}}})"},
    // Keycloak: "Server Administration Guide", on client scopes. This realm has a scope `groups`
    // that is not linked to the client, and a key for encryption.
    {"Keycloak", R"({
      "issuer": "/realms/acme", "authorize": "/realms/acme/protocol/openid-connect/auth",
      "token": "/realms/acme/protocol/openid-connect/token",
      "keys": "/realms/acme/protocol/openid-connect/certs",
      "userinfo": "/realms/acme/protocol/openid-connect/userinfo",
      "scopes": ["openid", "profile", "email", "roles", "web-origins", "groups"],
      "accepts": ["openid", "profile", "email", "roles", "web-origins"],
      "otherKey": {"kid": "k0", "use": "enc", "alg": "RSA-OAEP"},
      "idToken": {"openid": {"typ": "ID", "azp": "halo", "acr": "1"},
                  "email": {"email": "alice@example.com", "email_verified": true}},
      "userInfo": {"openid": {"realm_access": {"roles": ["offline_access", "halo-admin"]}}}})"},
    // Dex: "Scopes and Claims".
    {"Dex", R"({
      "issuer": "/dex", "authorize": "/dex/auth", "token": "/dex/token", "keys": "/dex/keys",
      "userinfo": "/dex/userinfo",
      "scopes": ["openid", "email", "groups", "profile", "offline_access"],
      "idToken": {"email": {"email": "alice@example.com", "email_verified": true},
                  "groups": {"groups": ["acme:platform"]}}})"},
    // Auth0: "Create Custom Claims".
    {"Auth0", R"({
      "issuer": "/", "token": "/oauth/token", "keys": "/.well-known/jwks.json",
      "client": "Zx81kQpLm3Vt6Rw0Yb5Nc7Hd2Fg4Js9A", "auth": "post",
      "scopes": ["openid", "profile", "offline_access", "name", "email", "email_verified"],
      "key": {"x5t": "k1", "x5c": ["MIIC"]},
      "idToken": {"openid": {"sub": "auth0|5cb87e31", "https://example.com/roles": ["halo-admin"]},
                  "email": {"email": "alice@example.com", "email_verified": true}}})",
     R"({"idToken": {"email": {"email": "mallory@example.net", "email_verified": true}}})"},
    // Microsoft: "AD FS OpenID Connect/OAuth concepts" and "Custom ID Tokens in AD FS". A single
    // group is a text, and UserInfo refuses a token for another resource.
    {"AD FS", R"({
      "issuer": "/adfs", "authorize": "/adfs/oauth2/authorize/", "token": "/adfs/oauth2/token",
      "keys": "/adfs/discovery/keys", "userinfo": "/adfs/userinfo",
      "client": "6731de76-14a6-49ae-97bc-6eba6914391e",
      "scopes": ["openid", "profile", "email", "allatclaims", "aza", "user_impersonation"],
      "accepts": ["openid", "https://halo.example.com/allatclaims"],
      "formOnly": "https://halo.example.com/allatclaims", "key": {"x5t": "k1", "x5c": ["MIIC"]},
      "faults": {"/adfs/userinfo": {"status": 401}},
      "idToken": {"openid": {"upn": "alice@example.com", "unique_name": "EXAMPLE\\alice"},
                  "https://halo.example.com/allatclaims":
                      {"groups": "CN=Admins,OU=Groups,DC=example,DC=com"}}})"},
    // GitLab: "GitLab as OpenID Connect identity provider", on shared information. A member of a
    // group has all its subgroups in `groups`.
    {"GitLab", R"({
      "authorize": "/oauth/authorize", "token": "/oauth/token", "keys": "/oauth/discovery/keys",
      "userinfo": "/oauth/userinfo", "client": "4f1c9a7be2d8035c6a1f",
      "scopes": ["api", "read_user", "openid", "profile", "email"],
      "idToken": {"openid": {"groups_direct": ["acme", "acme/platform"]},
                  "email": {"email": "alice@example.com", "email_verified": true}},
      "userInfo": {"openid": {"groups": ["acme", "acme/platform"]},
                   "email": {"email": "alice@example.com", "email_verified": true}}})",
     R"({"userInfo": {"openid": {"groups": ["acme-fans"]}}})",
     R"({"idToken": {"openid": {"groups_direct": ["acme"]}}})"},
};

// Returns the YAML under each heading before that of SCIM.
std::map<std::string, std::string> ProviderRecipes() {
  const std::string page =
      Must(api::ReadTextFile(HALO_SOURCE_ROOT "/docs/reference/identity-providers.md"));
  const auto between = [&page](std::size_t at, const std::string& from, const char* to) {
    const std::size_t start = page.find(from, at) + from.size();
    return page.substr(start, page.find(to, start) - start);
  };
  std::map<std::string, std::string> recipes;
  const std::size_t end = page.find("\n## Provisioning with SCIM\n");
  for (auto at = page.find("\n## "); at < end; at = page.find("\n## ", at + 1)) {
    recipes[between(at, "## ", "\n")] = between(at, "```yaml\n", "```");
  }
  return recipes;
}

class ProviderRecipeTest : public StandInPlane {};
ON_STORES(ProviderRecipeTest, "Files");

TEST_P(ProviderRecipeTest, EachRecipeLogsAnAdminInAndKeepsStrangersOut) {
  const auto recipes = ProviderRecipes();
  EXPECT_EQ(recipes.size(), std::size(kProviderCases));
  Start();
  for (const ProviderCase& one : kProviderCases) {
    SCOPED_TRACE(one.heading);
    ProviderStandIn provider(one.description);
    std::string recipe = recipes.at(one.heading);
    const std::size_t host = recipe.find("https://");
    SetIdentity(
        recipe.replace(host, recipe.find_first_of("/\n", host + 8) - host, provider.origin()));
    LoginBrowser browser{a()};
    const std::string outcome = browser.LogIn(provider);
    EXPECT_EQ(outcome, R"(alice@example.com ["admin"])");
    if (one.colleague != nullptr) {
      provider.Change(one.colleague);
      EXPECT_EQ(browser.LogIn(provider), "alice@example.com []");
      provider.Change(one.description);
    }
    if (one.stranger != nullptr) {
      provider.Change(one.stranger);
      EXPECT_THAT(browser.LogIn(provider), testing::StartsWith("403 "));
    }
  }
}

}  // namespace
}  // namespace plane
