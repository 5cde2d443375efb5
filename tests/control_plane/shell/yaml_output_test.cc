// The look of `-o yaml`. tests/shell reads random values back with another library.

#include "tests/control_plane/shell/fixture.h"

namespace plane::shell_cases {
namespace {

class YamlOutputTest : public ShellCase {};
ON_STORES(YamlOutputTest, "Files");

TEST_P(YamlOutputTest, OnlyTextThatLooksLikeAnotherTypeGetsQuotes) {
  Replace("policy/halos.yaml", "org: acme", R"(org: acme
agents: {actors: [{name: a, groups: ["no", "1.10", "010", "2026-01-01", "a b", "5m"]}]})");
  EXPECT_EQ(Sh("halo agents list --policy-dir policy -o yaml"), R"(0 actors:
  - groups:
      - "no"
      - "1.10"
      - "010"
      - "2026-01-01"
      - a b
      - 5m
    name: a
)");
}

TEST_P(YamlOutputTest, TheFlagMayStandAnywhereAndAFullDiskIsAnError) {
  const std::string said = Sh("cd policy; halo toggle stale --output yaml");
  EXPECT_EQ(said, "0 stale: []\n");
  for (const std::string words :
       {"-o yaml toggle stale", "toggle -oyaml stale", "toggle stale -o=yaml"}) {
    EXPECT_EQ(Sh("cd policy; halo " + words), said);
  }
  EXPECT_THAT(Sh("cd policy; halo toggle list -o yaml > /dev/full"), StartsWith("1 error: "));
}

}  // namespace
}  // namespace plane::shell_cases
