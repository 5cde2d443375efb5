#include <absl/strings/str_format.h>

#include "api/identity/base64.h"
#include "tests/control_plane/tokens/fixture.h"
#include "tests/support/seeded_random.h"

namespace plane {
namespace {

// Changes one of the three parts. The result may equal `token`.
std::string WithOneChange(std::string token, const std::string& donor, engine::Random& random) {
  const std::uint64_t index = random.Below(3);
  const auto part_of = [index](const std::string& text) {
    const std::size_t starts[] = {0, text.find('.') + 1, text.rfind('.') + 1, text.size() + 1};
    return text.substr(starts[index], starts[index + 1] - starts[index] - 1);
  };
  const std::string original = part_of(token);
  std::string part = original;
  std::string bytes = api::DecodeBase64Url(part).value();
  const std::size_t at = random.Below(part.size());
  const auto character = static_cast<char>('!' + random.Below(94));
  switch (random.Below(6)) {
    case 0:
      part[at] = character;
      break;
    case 1:
      part.insert(at + 1, 1, character);
      break;
    case 2:
      part.erase(at, 1);
      break;
    case 3:
      part.resize(at);
      break;
    case 4:
      part = part_of(donor);
      break;
    default:
      char& byte = bytes[random.Below(bytes.size())];
      byte = static_cast<char>(byte ^ (1 << random.Below(8)));
      part = api::EncodeBase64Url(bytes);
  }
  return token.replace(token.find(original), original.size(), part);
}

class TokenTamperingTest : public TokenPlane {
 protected:
  static constexpr int kChangesPerToken = 300;

  std::string Tampered(const std::string& token, const std::string& donor) {
    std::string changed = token;
    while (changed == token) {
      changed = WithOneChange(token, donor, random_);
    }
    return changed;
  }

  // Each attempt has an address of its own, so that the limiter hides no verdict.
  HttpHeaders Stranger(const HttpHeaders& headers = {}) {
    return From(absl::StrFormat("2001:db8:%x::1", ++attempts_), headers);
  }

  void ExpectRefused(const std::string& credential) {
    EXPECT_EQ(OAuthOutcome(DelegateOn(a(), credential, "reviewer", Stranger())), kTokenRejected)
        << credential;
    EXPECT_EQ(
        a().Post("/api/v1/agents/egress", R"({"agent":"search"})", Stranger(Bearer(credential)))
            .status,
        401)
        << credential;
  }

 private:
  support::SeededRandom random_;
  int attempts_ = 0;
};
ON_STORES(TokenTamperingTest, "Files");

TEST_P(TokenTamperingTest, NoChangedCiTokenGetsIn) {
  const auto rsa = support::TokenKey::Make("RS256", "rsa");
  const auto eddsa = support::TokenKey::Make("EdDSA", "ed");
  issuer.Set(support::KeySetText({&ci_key, &rsa, &eddsa}));
  Start();
  for (const support::TokenKey* key : {&ci_key, &rsa, &eddsa}) {
    const std::string token = key->Token(CiClaims());
    const std::string donor = key->Token(CiClaims());
    for (int i = 0; i < kChangesPerToken; ++i) {
      const std::string changed = Tampered(token, donor);
      ASSERT_EQ(OAuthOutcome(ExchangeOn(a(), changed, Stranger())), kTokenRejected) << changed;
    }
    EXPECT_EQ(ExchangeOn(a(), token).status, 200);
  }
}

TEST_P(TokenTamperingTest, NoChangedCredentialGetsIn) {
  Start();
  const std::string workload = Workload();
  const std::string agent = Agent(workload, "planner");
  for (int i = 0; i < kChangesPerToken && !HasFailure(); ++i) {
    ExpectRefused(Tampered(workload, agent));
    ExpectRefused(Tampered(agent, workload));
  }
  EXPECT_EQ(a().Get("/api/v1/audit").At("/total"), "2");
}

TEST_P(TokenTamperingTest, ASignatureDoesNotExcuseWrongClaims) {
  Start();
  const std::string agent = Agent(Workload(), "planner");
  EXPECT_EQ(EgressOn(a(), Resigned(agent, "{}")).status, 200);
  for (const char* changes :
       {R"({"iss":"a"})", R"({"aud":"a"})", R"({"kind":"workload"})", R"({"act":null})",
        R"({"act":{"sub":"planner"}})", R"({"root_kind":null})", R"({"jti":null})", R"({"iat":1})",
        R"({"admin":true})", R"({"models":"large"})"}) {
    ExpectRefused(Resigned(agent, changes));
  }
  ExpectRefused(CiToken());
  EXPECT_EQ(OAuthOutcome(ExchangeOn(a(), agent)), kTokenRejected);
}

}  // namespace
}  // namespace plane
