#include "api/replica/seal.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/identity/base64.h"

namespace api {
namespace {

using testing::Optional;

const std::string kSealKey(Seal::kKeyBytes, 'k');

TEST(SealTest, OpensWhatItClosed) {
  const Seal seal(kSealKey);
  for (const std::string& text : {std::string(), std::string("a"), std::string(1000, '\0')}) {
    EXPECT_THAT(seal.Open("here", seal.Close("here", text)), Optional(text));
  }
}

TEST(SealTest, TheSameTextIsTheSameTokenForAllWhoShareTheKey) {
  EXPECT_EQ(Seal(kSealKey).Close("here", "text"), Seal(kSealKey).Close("here", "text"));
  EXPECT_NE(Seal(kSealKey).Close("here", "text"), Seal(kSealKey).Close("here", "texT"));
  EXPECT_NE(Seal(kSealKey).Close("here", "text"), Seal(kSealKey).Close("her", "etext"));
}

TEST(SealTest, ATokenShowsNothingOfItsText) {
  const std::string token = Seal(kSealKey).Close("here", std::string(64, 'A'));
  EXPECT_EQ(DecodeBase64Url(token)->find("AAA"), std::string::npos);
}

TEST(SealTest, EveryChangedBitIsRefused) {
  const Seal seal(kSealKey);
  const std::string sealed = *DecodeBase64Url(seal.Close("here", "text"));
  for (std::size_t bit = 0; bit < sealed.size() * 8; ++bit) {
    std::string changed = sealed;
    changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ (1 << (bit % 8)));
    EXPECT_EQ(seal.Open("here", EncodeBase64Url(changed)), std::nullopt) << bit;
  }
}

TEST(SealTest, AnotherKeyOrPurposeOpensNothing) {
  const std::string token = Seal(kSealKey).Close("here", "text");
  EXPECT_EQ(Seal(std::string(Seal::kKeyBytes, 'K')).Open("here", token), std::nullopt);
  EXPECT_EQ(Seal(kSealKey).Open("there", token), std::nullopt);
}

TEST(SealTest, WhatIsNoTokenIsRefused) {
  const Seal seal(kSealKey);
  const std::string token = seal.Close("here", "text");
  for (const std::string& text : {std::string(), std::string("17"), token + "A", token + "=",
                                  token.substr(1), token.substr(0, token.size() - 4)}) {
    EXPECT_EQ(seal.Open("here", text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace api
