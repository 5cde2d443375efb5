#include "api/common/flag.h"

#include <gtest/gtest.h>

#include "engine/base/status_message.h"
#include "tests/support/status_matchers.h"

namespace api {
namespace {

TEST(FlagTest, IntegerIsSetOnlyWithinItsBounds) {
  int value = 0;
  const Flag::Setter set = IntegerIn(value, 1, 256);
  EXPECT_OK(set("256"));
  for (const char* text : {"0", "257", "4x", "", "4294967297"}) {
    EXPECT_EQ(engine::MessageOf(set(text)), "must be 1 to 256") << text;
  }
  EXPECT_EQ(value, 256);
}

TEST(FlagTest, DurationIsZeroOnlyWhereThatIsItsMinimum) {
  engine::Duration value{};
  EXPECT_OK(DurationIn(value, "1s", "1h")("60m"));
  EXPECT_EQ(engine::MessageOf(DurationIn(value, "1s", "1h")("61m")), "must be 1s to 1h");
  EXPECT_FALSE(DurationIn(value)("0").ok());
  EXPECT_EQ(value, std::chrono::hours(1));
  EXPECT_OK(DurationIn(value, "0", "10m")("0"));
  EXPECT_EQ(value, engine::Duration::zero());
}

}  // namespace
}  // namespace api
