// The help, the version and the messages for wrong usage.

#include "tests/control_plane/shell/fixture.h"

namespace plane::shell_cases {
namespace {

class UsageTest : public ShellCase {};
ON_STORES(UsageTest, "Files");

TEST_P(UsageTest, HelpAndVersionAreCommands) {
  EXPECT_EQ(Sh("halo help"), Sh("halo --help"));
  EXPECT_THAT(Sh("halo help | head -5"), AllOf(HasSubstr("halo init"), HasSubstr("halo login")));
  EXPECT_EQ(Sh("halo help toggle eval"), Sh("halo toggle eval --help"));
  EXPECT_EQ(Sh("halo help rollout abort"), Sh("halo rollout rollback --help"));
  EXPECT_EQ(Sh("halo version"), Sh("halo --version"));
  EXPECT_THAT(Sh("halo version -o json"), StartsWith(R"(0 {"version":")"));
}

TEST_P(UsageTest, ANounWithoutItsVerbShowsItsHelpAndStillFails) {
  for (const std::string command : {"halo", "halo exp", "halo -o json journal"}) {
    EXPECT_EQ(Sh(command), "2" + Sh(command + " --help").substr(1));
    EXPECT_EQ(Sh(command + " 2> /dev/null"), "2 ");
  }
}

TEST_P(UsageTest, AMistypedWordGetsASuggestion) {
  const std::pair<std::string, const char*> mistakes[] = {
      {"devics", "`halo` has no command `devics`; did you mean `devices`?"},
      {"experiments list", "did you mean `exp`?"},
      {"toggle lsit", "`halo toggle` has no command `lsit`; did you mean `list`?"},
      {"gte clusters", "did you mean `get`?"},
      {"requests aprove x", "did you mean `approve`?"},
      {"help toggle evl", "did you mean `eval`?"},
      {"kill x --raeson=secret", "no flag `--raeson`; did you mean `--reason`?"},
      {"whoami --usr a", "did you mean `--user`?"},
      {"kills -server x", "did you mean `--server`?"},
      {"kills -o yml", "not `yml`; did you mean `yaml`?"},
      {"exp propose x --status=Paused", "did you mean `paused`?"},
      {"completion bsh", "did you mean `bash`?"},
      {"xyzzy", "has no command `xyzzy`\n"},
      {"kills now", "takes no further argument, but got `now`"},
      {"'\x1b[2J'", "no command `[2J`"}};
  for (const auto& [words, said] : mistakes) {
    EXPECT_THAT(Sh("halo " + words), AllOf(StartsWith("2 error: "), HasSubstr(said)));
  }
}

TEST_P(UsageTest, WrongUsageNamesTheHelpOfItsCommand) {
  EXPECT_EQ(Sh("halo toggle eval"),
            "2 error: --user is required\nRun `halo toggle eval --help` for usage.\n");
  EXPECT_THAT(Sh("halo kill x"), HasSubstr("\nRun `halo kill --help` for usage.\n"));
  EXPECT_THAT(Sh("halo policy check nowhere"), AllOf(StartsWith("1 "), Not(HasSubstr("--help"))));
}

TEST_P(UsageTest, ARenamedProgramUsesItsName) {
  const std::string said = Sh(R"(ln -s "$HALO" hctl; ./hctl; ./hctl help kill; ./hctl kils)");
  EXPECT_THAT(said, AllOf(HasSubstr("example: hctl kill "), HasSubstr("`hctl --help`"),
                          Not(HasSubstr(": halo "))));
  EXPECT_THAT(Sh("./hctl completion bash"), HasSubstr("complete -F _hctl hctl\n"));
}

TEST_P(UsageTest, TheServerSuggestsToo) {
  const std::string server = support::Program("halo-server");
  EXPECT_EQ(Sh(server + " help serve"), Sh(server + " serve --help"));
  EXPECT_THAT(Sh(server), AllOf(StartsWith("2 error: "), HasSubstr("serve the API")));
  EXPECT_THAT(Sh(server + " srve"), HasSubstr("did you mean `serve`?"));
  EXPECT_EQ(Sh(server + " serve --data-dr=x"),
            "2 error: there is no flag `--data-dr`; did you mean `--data-dir`?\n"
            "Run `halo-server serve --help` for usage.\n");
}

TEST_P(UsageTest, APipeGetsNoColour) {
  EXPECT_THAT(Sh("cd policy; halo exp list; halo exp show x"),
              AllOf(HasSubstr("running"), HasSubstr("error: "), Not(HasSubstr("\x1b"))));
}

}  // namespace
}  // namespace plane::shell_cases
