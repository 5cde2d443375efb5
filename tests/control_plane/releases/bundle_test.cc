#include "api/control/releases/bundle.h"

#include "tests/control_plane/releases/docker_registry.h"
#include "tests/support/seeded_random.h"

namespace plane {
namespace {

constexpr char kTwoVariants[] =
    R"({"experiments":[{"name":"e","variants":[{"name":"a"},{"name":"b"}]}]})";

// Returns the channels or the error.
std::string ChannelsText(std::string_view tar) {
  const auto channels = api::releases::ChannelsInBundle(tar, "ga");
  return channels.ok() ? testing::PrintToString(*channels) : channels.status().ToString();
}

TEST(BundleTest, EveryTarFormatIsRead) {
  for (const char* format : {"ustar", "gnu", "pax"}) {
    EXPECT_EQ(ChannelsText(TarWith(kTwoVariants, format)), R"({ "ga.x-e.a", "ga.x-e.b" })");
  }
}

TEST(BundleTest, AChannelNameOver100CharactersIsHashed) {
  const std::string experiment(93, 'e');
  EXPECT_EQ(api::releases::ChannelName("ga", experiment, "v"), "ga.x-" + experiment + ".v");
  // Python's hashlib gave this value.
  EXPECT_EQ(api::releases::ChannelName("ga", experiment, "vv"), "ga.x-5fa0fb3596d34ef008f6");
}

TEST(BundleTest, ABadBundleIsRefusedWithItsCause) {
  std::string many = R"({"experiments":[{"name":"e","variants":[{"name":"v"})";
  for (int i = 0; i < 256; ++i) {
    many += R"(,{"name":"v"})";
  }
  const std::string largest = "{}" + std::string((1 << 20) - 2, ' ');
  EXPECT_EQ(ChannelsText(TarWith(largest)), "{}");
  const std::pair<std::string, const char*> cases[] = {
      {"", "has no manifest.json"},
      {std::string(512, 'x'), "not a valid tar"},
      {TarWith("{"), "cannot be parsed"},
      {TarWith("[]"), "not a JSON object"},
      {TarWith(R"({"experiments":[1]})"), "must be a list of objects with a name"},
      {TarWith(largest + " "), "larger than 1 MiB"},
      {TarWith(many + "]}]}"), "more than 256 channels"},
  };
  for (const auto& [tar, cause] : cases) {
    EXPECT_THAT(ChannelsText(tar), HasSubstr(cause));
  }
}

TEST(BundleTest, RandomDamageGivesChannelsOrAnError) {
  support::SeededRandom random;
  const std::string whole = TarWith(kTwoVariants);
  int accepted = 0;
  for (int i = 0; i < 20'000; ++i) {
    std::string tar = whole.substr(0, 1 + random.NextU64() % (2 * whole.size()));
    for (int changes = i % 40; changes > 0; --changes) {
      tar[random.NextU64() % tar.size()] = "0178 -[{\"\xff"[random.NextU64() % 11];
    }
    const auto channels = api::releases::ChannelsInBundle(tar, "ga");
    ASSERT_TRUE(channels.ok() ? channels->size() <= 2 : absl::IsDataLoss(channels.status()));
    accepted += channels.ok() ? 1 : 0;
  }
  EXPECT_GT(accepted, 1000);
}

}  // namespace
}  // namespace plane
