// Revocations of subjects that have several spellings.

#include "api/control/tokens/subjects.h"

#include "projections/keyed/projection.h"
#include "tests/control_plane/tokens/fixture.h"

namespace plane {
namespace {

class RevokedSpellingTest : public TokenPlane {};
ON_STORES(RevokedSpellingTest, "Files");

TEST_P(RevokedSpellingTest, EverySpellingStopsTheJobHereAndAtTheGateways) {
  Start();
  const auto exchange = [this](const std::string& name) {
    return ExchangeOn(a(), CiToken(R"({"repository":"acme/)" + name + "\"}"));
  };
  const std::string rows[][3] = {
      {"WebApp", "WebApp", "webapp"}, {"Shop", "shop", "shop"}, {"café", "CAFÉ", "café"}};
  for (const auto& [own, revoked, lower] : rows) {
    const std::string job = CredentialIn(exchange(own));
    const std::string agent = Agent(job, "planner");
    EXPECT_EQ(VerifiedClaims(job).At("/sub"), "workload:ci:acme/" + own);
    EXPECT_EQ(Revoke("subject", "workload:ci:acme/" + revoked).At("/subject"),
              "workload:ci:acme/" + lower);
    EXPECT_NE(a().Get(kGatewayRevocations, Bearer(kGatewayToken))
                  .At("/subjects/workload:ci:acme~1" + lower),
              "<absent>");
    EXPECT_EQ(DelegateOn(a(), job, "planner").Said(), "400 invalid_grant") << own;
    EXPECT_EQ(EgressOn(a(), agent).status, 403) << own;
    EXPECT_EQ(exchange(own).Said(), "400 invalid_grant") << own;
  }
  EXPECT_EQ(exchange("Web-App").status, 200);
  EXPECT_EQ(a().Get(kRevocationsPath).Count("/revocations"), 3);
  EXPECT_THAT(a().Get("/api/v1/streams/credentials/records?show_secrets=true").body,
              testing::AllOf(HasSubstr("revoked/subject/workload:ci:acme/webapp"),
                             testing::Not(HasSubstr("revoked/subject/workload:ci:acme/WebApp"))));
}

TEST(StoredSpellingTest, TheLatestRecordOfAnOlderReleaseCounts) {
  projections::KeyedProjection<projections::Credentials> fold;
  constexpr engine::Timestamp kNow{1'000'000};
  std::uint64_t position = 0;
  for (const auto& [key, epoch] : {std::pair("revoked/subject/workload:WebApp", 3),
                                   {"revoked/subject/workload:WEBAPP", 7},
                                   {"revoked/subject/workload:webapp", 5},
                                   {"revoked/subject/workload:Web-App", 9},
                                   {"revoked/jti/Ab", 0}}) {
    projections::Revocation revocation{key, {epoch}, kNow, "ops", "leak"};
    engine::Footprint footprint;
    engine::Record record;
    record.key = key;
    record.position = engine::Position{++position};
    record.payload =
        engine::Payload(DraftCredentialRevocation(projections::Credentials(), revocation,
                                                  {engine::View(), kNow, footprint})
                            ->payload);
    Must(fold.Apply(record));
  }
  const auto image = fold.Publish();
  const auto& stored = static_cast<const projections::Credentials&>(*image);
  const auto* found = api::FindRevokedSubject(stored, "workload:webApp", kNow);
  ASSERT_NE(found, nullptr);
  EXPECT_EQ(found->epoch(), 7);
  EXPECT_EQ(api::FindRevokedSubject(stored, "workload:webApp", {found->expires_at()}), nullptr);
  std::string listed;
  for (const auto& [key, revocation] : api::LiveRevocations(stored, kNow)) {
    listed += key + "=" + std::to_string(revocation->epoch()) + " ";
  }
  EXPECT_EQ(listed,
            "revoked/jti/Ab=0 revoked/subject/workload:web-app=9 "
            "revoked/subject/workload:webapp=7 ");
}

}  // namespace
}  // namespace plane
