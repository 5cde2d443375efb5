#include "api/cli/core/terminal.h"

#include <sstream>

#include <gtest/gtest.h>

#include "api/cli/core/nouns.h"

namespace api::cli {
namespace {

TEST(TerminalTest, OnlyPrintableCharactersRemain) {
  EXPECT_EQ(Printable("a\n\t\x1B\x7F\u009F\u2028\xFF ~\u00A0é…\xC3"), "a    ~\u00A0é…");
}

TEST(TerminalTest, ColumnsAreAlignedByCharacters) {
  std::ostringstream out;
  PrintTable({{"zoë", "1"}, {"al\a", ""}}, out);
  EXPECT_EQ(out.str(), "zoë  1\nal   -\n");
}

TEST(TerminalTest, ARefusedServerUrlIsNotPrinted) {
  Command halo;
  AddKillCommands(halo);
  Command& kills = halo.commands.back();
  ASSERT_EQ(kills.name, "kills");
  *std::get<std::string*>(kills.Find("--server").target) = "ftp://a:hunter2@localhost";
  std::ostringstream out;
  const absl::Status status = kills.action(Format::kText, out);
  EXPECT_NE(status.ToString().find("https"), std::string::npos);
  EXPECT_EQ((out.str() + status.ToString()).find("hunter2"), std::string::npos);
}

}  // namespace
}  // namespace api::cli
