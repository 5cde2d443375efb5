// Seeded changes of valid tokens and keys, for every algorithm. No changed one may verify.

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "api/common/json.h"
#include "api/identity/base64.h"
#include "tests/api/identity/verifies.h"
#include "tests/support/seeded_random.h"
#include "tests/support/token_key.h"

namespace api {
namespace {

class TokenChangesTest : public testing::TestWithParam<std::string> {
 protected:
  using Parts = std::array<std::string, 3>;

  static Parts Split(const std::string& token) {
    const std::size_t first = token.find('.');
    const std::size_t last = token.rfind('.');
    return {token.substr(0, first), token.substr(first + 1, last - first - 1),
            token.substr(last + 1)};
  }
  static std::string Join(const Parts& parts) { return parts[0] + "." + parts[1] + "." + parts[2]; }

  // All keys have one `kid`. They are made once, because RSA keys are slow to make.
  static const support::TokenKey& KeyOf(const std::string& owner) {
    static std::map<std::string, support::TokenKey> keys;
    const std::string name = owner + GetParam();
    if (!keys.contains(name)) {
      keys.emplace(name, support::TokenKey::Make(GetParam(), "k"));
    }
    return keys.at(name);
  }

  void SetUp() override { ASSERT_TRUE(Verifies(Join(parts_), jwk_)); }

  // Base64url `text` cut, with a flipped bit, extended, and in other encodings.
  std::vector<std::string> ChangesOf(const std::string& text) {
    const std::string bytes = *DecodeBase64Url(text);
    std::string other_alphabet = text;
    std::ranges::replace(other_alphabet, '-', '+');
    std::ranges::replace(other_alphabet, '_', '/');
    // Where the last character has spare bits, this sets one and leaves the bytes as they are.
    std::string spare_bit = text;
    ++spare_bit.back();
    std::vector<std::string> changes = {"",
                                        text + "=",
                                        text + "==",
                                        other_alphabet,
                                        spare_bit,
                                        EncodeBase64Url(text),
                                        EncodeBase64Url(bytes + " "),
                                        EncodeBase64Url(std::string(bytes.size(), '\0'))};
    for (int round = 0; round < 20; ++round) {
      const std::size_t at = random_.Below(bytes.size());
      std::string flipped = bytes;
      flipped[at] = static_cast<char>(flipped[at] ^ (1 << random_.Below(8)));
      changes.insert(changes.end(), {EncodeBase64Url(flipped), EncodeBase64Url(bytes.substr(0, at)),
                                     EncodeBase64Url(bytes.substr(at + 1)), text.substr(0, at),
                                     text.substr(0, at) + "\n" + text.substr(at)});
    }
    std::erase(changes, text);
    return changes;
  }

  void ExpectRefusedWith(std::size_t part, const std::string& text) const {
    Parts changed = parts_;
    changed.at(part) = text;
    EXPECT_FALSE(Verifies(Join(changed), jwk_)) << Join(changed) << "\n" << jwk_;
  }

  support::SeededRandom random_;
  const std::string claims_ = R"({"sub":")" + std::to_string(random_.NextU64()) + R"("})";
  const std::string jwk_ = KeyOf("issuer").Jwk();
  const Parts parts_ = Split(KeyOf("issuer").Token(claims_));
};

TEST_P(TokenChangesTest, CutFlippedOrReencodedPartIsRefused) {
  for (std::size_t part = 0; part < parts_.size(); ++part) {
    for (const std::string& text : ChangesOf(parts_.at(part))) {
      ExpectRefusedWith(part, text);
    }
  }
  ExpectRefusedWith(2, EncodeBase64Url('\0' + *DecodeBase64Url(parts_[2])));
}

// RSA reads a signature as a number, which is the same without its leading zero byte.
TEST_P(TokenChangesTest, SignatureWithoutItsLeadingZeroIsRefused) {
  Parts parts = parts_;
  for (int serial = 0; DecodeBase64Url(parts[2])->front() != '\0'; ++serial) {
    parts = Split(KeyOf("issuer").Token(R"({"n":)" + std::to_string(serial) + "}"));
  }
  ASSERT_TRUE(Verifies(Join(parts), jwk_));
  parts[2] = EncodeBase64Url(DecodeBase64Url(parts[2])->substr(1));
  EXPECT_FALSE(Verifies(Join(parts), jwk_));
}

TEST_P(TokenChangesTest, ReorderedMissingOrExtraPartIsRefused) {
  Parts order = parts_;
  std::ranges::sort(order);
  do {
    EXPECT_EQ(Verifies(Join(order), jwk_), order == parts_) << Join(order);
    EXPECT_FALSE(Verifies(order[0] + "." + order[1], jwk_));
    EXPECT_FALSE(Verifies(Join(parts_) + "." + order[0], jwk_));
  } while (std::ranges::next_permutation(order).found);
}

TEST_P(TokenChangesTest, PartOfAnotherValidTokenIsRefused) {
  const Parts other = Split(KeyOf("issuer").Sign(R"({"alg":")" + GetParam() + R"("})", "{}"));
  ASSERT_TRUE(Verifies(Join(other), jwk_));
  for (std::size_t part = 0; part < other.size(); ++part) {
    ExpectRefusedWith(part, other.at(part));
  }
}

TEST_P(TokenChangesTest, TokenSignedByAnotherKeyIsRefused) {
  const support::TokenKey& other = KeyOf("stranger");
  const std::string with_key = R"({"alg":")" + GetParam() + R"(","jwk":)" + other.Jwk() + "}";
  for (const std::string& token : {other.Token(claims_), other.Sign(with_key, claims_)}) {
    EXPECT_TRUE(Verifies(token, other.Jwk()));
    EXPECT_FALSE(Verifies(token, jwk_));
  }
}

TEST_P(TokenChangesTest, ChangedKeyVerifiesNothing) {
  const JsonObject key = ParseJson(jwk_).value->as_object();
  const JsonObject other = ParseJson(KeyOf("stranger").Jwk()).value->as_object();
  const auto members = key.contains("n") ? std::array{"n", "e"} : std::array{"x", "y"};
  for (const char* member : members) {
    std::vector<std::string> changes = ChangesOf(TextIn(key, member));
    changes.insert(changes.end(),
                   {TextIn(other, member), TextIn(key, members[0]), TextIn(key, members[1])});
    for (const std::string& text : changes) {
      JsonObject changed = key;
      changed[member] = text;
      EXPECT_EQ(Verifies(Join(parts_), CanonicalJson(changed)), changed == key)
          << CanonicalJson(changed);
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Algorithms, TokenChangesTest,
                         testing::Values("RS256", "RS384", "RS512", "PS256", "ES256", "ES384"),
                         [](const auto& algorithm) { return algorithm.param; });

}  // namespace
}  // namespace api
