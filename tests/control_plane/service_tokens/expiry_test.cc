// These tests check the warnings before a service token ends.

#include "api/control/service_tokens/expiry.h"

#include "tests/control_plane/service_tokens/fixture.h"

namespace plane::service_token_cases {
namespace {

TEST_P(ServiceTokenTest, AdminsHearOfTokensThatEndSoon) {
  Start();
  Order("later", "viewer", R"(,"ttl":"15d")");
  Order("shop", "flags", R"(,"ttl":"14d")");
  const std::string id = IdOf(Order("dns", "editor", R"(,"ttl":"1h")").At("/token"));
  // Neither a revoked token nor one with another grant is a successor.
  Revoke(Order("dns", "editor").At("/token"));
  const HttpHeaders viewer = Bearer(Order("dns", "viewer").At("/token"));
  const Answer summary = a().Get("/api/v1/summary");
  EXPECT_EQ(summary.Count("/expiringTokens"), 2);
  EXPECT_EQ(summary.At("/expiringTokens/0/id"), id);
  EXPECT_EQ(a().Get("/api/v1/summary", viewer).At("/expiringTokens"), "<absent>");
  EXPECT_THAT(a().Get("/metrics").body, AllOf(HasSubstr("\nhalo_service_tokens_expiring 2\n"),
                                              HasSubstr("\nhalo_service_tokens_due 0\n")));
  EXPECT_THAT(Shell("halo doctor"), HasSubstr("service token dns (" + id + ") ends at 20"));
  EXPECT_THAT(Shell("unset HALO_TOKEN; halo doctor"), HasSubstr("end within two weeks: 2"));
  Order("dns", "editor");
  EXPECT_EQ(a().Get("/api/v1/summary").At("/expiringTokens/0/name"), "shop");
}

TEST(TokenExpiryTest, ATokenIsDueFromHalfOfItsLifeToItsEnd) {
  api::ServiceToken token;
  token.is_grant_known = true;
  token.created_at = {100};
  token.expires_at = {200};
  EXPECT_FALSE(api::IsDueForRenewal(token, {149}));
  EXPECT_TRUE(api::IsDueForRenewal(token, {150}));
  EXPECT_EQ(api::ExpiringServiceTokens({token}, {199}).size(), 1U);
  EXPECT_EQ(api::ExpiringServiceTokens({token}, {200}).size(), 0U);
}

}  // namespace
}  // namespace plane::service_token_cases
