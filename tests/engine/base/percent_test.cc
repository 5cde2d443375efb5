#include "engine/base/percent.h"

#include <gtest/gtest.h>

namespace engine::inline libhalo {
namespace {

TEST(PercentTest, EscapesAreDecodedOnce) {
  EXPECT_EQ(DecodePercents("a%2fb%2541+").bytes, "a/b%41+");
  EXPECT_EQ(DecodePercents("a+b%2B", ' ').bytes, "a b+");
  EXPECT_TRUE(DecodePercents("%FF%00").is_valid);
}

TEST(PercentTest, ABrokenEscapeIsKeptAndReported) {
  for (const std::string broken : {"%", "%4", "%4g", "%-1", "%+1"}) {
    const auto [bytes, is_valid] = DecodePercents("%20" + broken);
    EXPECT_EQ(bytes, " " + broken);
    EXPECT_FALSE(is_valid) << broken;
  }
}

}  // namespace
}  // namespace engine::inline libhalo
