#include "api/control/people/claims.h"

#include <gtest/gtest.h>

namespace plane {
namespace {

constexpr char kGoogleAccounts[] = "https://accounts.google.com";

TEST(GoogleClaimsTest, AnAllowedDomainMustManageTheAccount) {
  api::policy::Policy policy;
  policy.identity.issuer = kGoogleAccounts;
  policy.identity.allowed_domains = api::policy::Names{"example.com", "gmail.com"};
  const auto admits = [&policy](const char* user, const char* workspace) {
    const api::JsonObject claims{{"hd", workspace}};
    return !api::FindUnmetRequirement(claims, user, policy).has_value();
  };
  EXPECT_TRUE(admits("alice@example.com", "example.com"));
  EXPECT_FALSE(admits("alice@example.com", ""));
  EXPECT_FALSE(admits("alice@example.com", "example.net"));
  EXPECT_TRUE(admits("alice@gmail.com", ""));
}

TEST(GoogleClaimsTest, WithoutARestrictionNobodyLogsIn) {
  api::policy::Policy policy;
  policy.identity.issuer = "https://example.okta.com";
  EXPECT_FALSE(api::FindUnmetRequirement(api::JsonObject(), "alice@gmail.com", policy).has_value());
  policy.identity.issuer = kGoogleAccounts;
  EXPECT_TRUE(api::FindUnmetRequirement(api::JsonObject(), "alice@gmail.com", policy).has_value());
}

TEST(GoogleClaimsTest, OnlyGoogleMayWriteItsIssuerWithoutAScheme) {
  const auto expected = [](const char* written, const char* issuer) {
    return api::IssuerAsInToken(api::JsonObject{{"iss", written}}, issuer);
  };
  EXPECT_EQ(expected("accounts.google.com", kGoogleAccounts), "accounts.google.com");
  EXPECT_EQ(expected("example.com", kGoogleAccounts), kGoogleAccounts);
  EXPECT_EQ(expected("example.com", "https://example.com"), "https://example.com");
}

TEST(GoogleClaimsTest, MissingGroupsNeedNoCallToUserInfo) {
  EXPECT_FALSE(api::UserInfoMayHaveGroups("https://openidconnect.googleapis.com/v1/userinfo"));
}

TEST(EntraClaimsTest, AUserWithoutGroupsNeedsNoCallToGraph) {
  EXPECT_FALSE(api::UserInfoMayHaveGroups("https://graph.microsoft.com/oidc/userinfo"));
  EXPECT_TRUE(api::UserInfoMayHaveGroups("https://example.okta.com/oauth2/v1/userinfo"));
}

}  // namespace
}  // namespace plane
