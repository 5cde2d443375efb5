#include "api/identity/token_cache.h"

#include <gtest/gtest.h>

#include "tests/support/token_key.h"

namespace api {
namespace {

std::shared_ptr<const Token> AnyToken() {
  return std::make_shared<Token>(
      Token::Parse(support::TokenKey::Make("ES256", "1").Token("{}")).value());
}

TEST(TokenCacheTest, FindsATokenOnlyWithTheKeysThatVerifiedIt) {
  const auto old_keys = std::make_shared<KeySet>();
  const auto new_keys = std::make_shared<KeySet>();
  const auto token = AnyToken();
  TokenCache cache;
  cache.Add("first", old_keys, token);
  EXPECT_EQ(cache.Find("first", old_keys.get()), token);
  EXPECT_EQ(cache.Find("second", old_keys.get()), nullptr);
  EXPECT_EQ(cache.Find("first", nullptr), nullptr);
  EXPECT_EQ(cache.Find("first", new_keys.get()), nullptr);
  cache.Add("second", new_keys, token);
  EXPECT_EQ(cache.Find("first", new_keys.get()), nullptr);
}

TEST(TokenCacheTest, ForgetsTokensWhenItIsFull) {
  const auto keys = std::make_shared<KeySet>();
  TokenCache cache(8);
  for (const char* text : {"aaaa", "bbbb", "cccc", "dddd"}) {
    cache.Add(text, keys, AnyToken());
  }
  EXPECT_EQ(cache.Find("bbbb", keys.get()), nullptr);
  EXPECT_NE(cache.Find("cccc", keys.get()), nullptr);
}

}  // namespace
}  // namespace api
