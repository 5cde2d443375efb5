// The words that `halo` offers to a shell. tests/shell presses Tab in the real shells.

#include "tests/control_plane/shell/fixture.h"

namespace plane::shell_cases {
namespace {

class CompletionOffersTest : public ShellCase {};
ON_STORES(CompletionOffersTest, "Files");

TEST_P(CompletionOffersTest, TheyFollowTheTreeOfCommands) {
  const std::pair<std::string, std::string> lines[] = {
      {"jou", "words journal"},
      {"-o json toggle s", "words stale"},
      {"budgets c", "words correct"},
      {"help rollout app", "words approvals approve"},
      {"kill x --reason list --k", "words --kind"},
      {"kill --kind ''", "words experiment rollout toggle"},
      {"kills --output=y", "words yaml"},
      {"completion ''", "words bash fish zsh"},
      {"kill ''", "words"},
      {"kill x --reason ''", "words"},
      {"nonsense ''", "words"},
      {"backup --d", "words --data-dir"},
      {"backup ''", "files"},
      {"audit verify --public-key-file ''", "files"},
      {"policy check ''", "directories"},
      {"replay --data-dir=", "directories"}};
  for (const auto& [words, offers] : lines) {
    EXPECT_EQ(Sh("echo $(halo __complete " + words + " | cut -f1)"), "0 " + offers + "\n") << words;
  }
}

}  // namespace
}  // namespace plane::shell_cases
