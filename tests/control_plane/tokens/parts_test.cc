// What needs a fixed key, a clock that the test moves, or thousands of records.

#include "api/control/tokens/capability.h"
#include "api/control/tokens/credential.h"
#include "api/control/tokens/issuers.h"
#include "api/control/tokens/workload_rules.h"
#include "api/identity/base64.h"
#include "projections/keyed/projection.h"
#include "projections/people/credentials.h"
#include "tests/control_plane/tokens/fixture.h"
#include "tests/support/clocks.h"

namespace plane {
namespace {

TEST(CredentialKeyTest, TheKnownExampleGetsItsSignature) {
  std::string pkcs8 = *engine::FromHex("302e020100300506032b657004220420");
  for (char byte = 0; byte < 32; ++byte) {
    pkcs8 += byte;
  }
  std::string pem = PrivateKeyPem("");
  pem.replace(pem.find('\n') + 1, 64, api::EncodeBase64(pkcs8));
  const auto store = Must(support::TestStore::OnFiles());
  api::TokensCapability settings;
  Must(settings.Flags().front().set(Must(store->directory().Write("key", "\xEF\xBB\xBF" + pem))));
  const api::CredentialKey key(settings.workload_key.value());
  api::Credential credential{.subject = "workload:gh:acme/app", .groups = {"ci"}, .rule = "main"};
  credential.Begin(1792483200, 900);
  credential.jti = std::string(22, 'A');
  EXPECT_THAT(Must(key.Sign(credential)),
              testing::EndsWith(".YmBVGo1sT7WykuHivJ3sh5z0J-jYnbvNdFe5DY81WZjP"
                                "cNBAgDWDPctpzvrfSemb5IoeuM0UtLMv7ypCWEL2DA"));
}

TEST(ClaimPatternTest, NoWildcardCrossesASlash) {
  // Each row has a pattern, a text that matches, and one that does not.
  const char* const rows[][3] = {
      {"a/*", "a/", "a/b/c"},   {"a?c", "aéc", "a/c"},     {"[a-c]", "b", "-"},
      {"[^a]", "b", "/"},       {"[+-9]", "0", "/"},       {"[!a]", "!", "b"},
      {"a.*", "a.b", "ab"},     {"\\*\\d", "*d", "*1"},    {"[a\\-c\\]]", "]", "b"},
      {"[[:a]*", ":", "b"},     {"(é|b)*", "(é|b)", "b"},  {"*b", "a\nb", "b\n"},
      {"main", "main", "Main"}, {"a/**", "a/b/c", "ab/c"}, {"**/a*", "b/c/ab", "b/a/c"},
      {"[a^]", "^", "b"}};
  for (const auto& [pattern, good, bad] : rows) {
    EXPECT_TRUE(api::MatchingClaim({{"sub", good}}, {"sub", pattern})) << pattern;
    EXPECT_FALSE(api::MatchingClaim({{"sub", bad}}, {"sub", pattern})) << pattern;
  }
}

TEST(IssuersTest, KeysLastADayAndAreRefetchedEvery30SecondsAtMost) {
  const auto key = support::TokenKey::Make("ES256", "known");
  const api::Token known = Must(api::Token::Parse(key.Token("{}")));
  const api::Token unknown =
      Must(api::Token::Parse(key.Sign(R"({"alg":"ES256","kid":"x"})", "{}")));
  support::KeyServer server(support::KeySetText({&key}));
  support::HandClock clock;
  std::atomic<bool> done = false;
  api::Issuers issuers(clock);
  const auto fetches_after = [&](int seconds, const api::Token& token) {
    clock.Advance(std::chrono::seconds(seconds));
    return issuers.Refresh({server.issuer(), ""}, token, [&done] { done = true; }) &&
           Eventually([&done] { return done.exchange(false); });
  };
  EXPECT_TRUE(fetches_after(0, known));
  EXPECT_TRUE(fetches_after(0, unknown));
  EXPECT_FALSE(fetches_after(29, unknown));
  server.Set("", 500);
  EXPECT_TRUE(fetches_after(1, unknown));
  EXPECT_FALSE(issuers.Check({server.issuer(), ""}, unknown).has_value());
  EXPECT_FALSE(fetches_after(86400 - 31, known));
  EXPECT_TRUE(issuers.Check({server.issuer(), ""}, known) == api::SignatureVerdict::kGood);
  EXPECT_TRUE(fetches_after(1, known));
  EXPECT_FALSE(issuers.Check({server.issuer(), ""}, known).has_value());
}

TEST(CredentialStreamTest, RevocationsMoveOnlyForwardAnd10000AreLive) {
  projections::KeyedProjection<projections::Credentials> fold;
  // Returns the reason that is stored.
  const auto revoke = [&fold](int jti, std::int64_t minute, const char* reason) -> std::string {
    const engine::Timestamp now{minute * 60'000'000};
    projections::Revocation revocation{
        projections::kRevokedJti + std::to_string(jti), {}, now, "ops", reason};
    engine::Footprint footprint;
    const auto draft =
        DraftCredentialRevocation(static_cast<const projections::Credentials&>(*fold.Publish()),
                                  revocation, {engine::View(), now, footprint});
    if (!draft) {
      return "<full>";
    }
    engine::Record record;
    record.key = draft->key;
    record.payload = engine::Payload(draft->payload);
    Must(fold.Apply(record));
    return revocation.reason;
  };
  for (int jti = 1; jti <= 10'000; ++jti) {
    ASSERT_EQ(revoke(jti, 10, "first"), "first");
  }
  EXPECT_EQ(revoke(1, 9, "earlier"), "first");
  EXPECT_EQ(revoke(1, 11, "later"), "later");
  EXPECT_EQ(revoke(0, 70, "new"), "<full>");
  EXPECT_EQ(revoke(0, 71, "new"), "new");
}

}  // namespace
}  // namespace plane
