// The help, and the commands for the toggles and experiments of a policy directory.

#include <sstream>

#include "tests/control_plane/commands/fixture.h"
#include "tests/control_plane/policy/helpers.h"

namespace plane {
namespace {

TEST_P(CommandTest, EveryCommandHasAnExampleOfItself) {
  std::vector<std::string> commands = {""};
  for (std::size_t i = 0; i < commands.size(); ++i) {
    std::istringstream help(Halo(commands[i] + " --help"));
    EXPECT_THAT(help.str(), Prints({"0 ", "example: halo" + commands[i]}));
    for (std::string line; std::getline(help, line);) {
      if (line.starts_with("  ") && line[2] >= 'a' && line[2] <= 'z') {
        commands.push_back(commands[i] + " " + line.substr(2, line.find_first_of(" ,", 2) - 2));
      }
    }
  }
  EXPECT_THAT(commands, testing::IsSupersetOf({" rollout rollback", " users revoke-sessions"}));
}

TEST_P(CommandTest, WrongUsageExitsWithTwoAndNamesTheCause) {
  const std::pair<const char*, const char*> uses[] = {
      {"exp lsit", "did you mean `list`"},
      {"exp propose x --status done", "--status"},
      {"toggle eval --user ' '", "--user"},
      {"toggle kill x", "--reason"},
      {"toggle propose x --reason r --percent 5", "--rule"},
      {"toggle propose x --reason r --rule 0 --percent nan", "--percent"},
      {"rollout abort x --reason ' '", "--reason"},
      {"rollout simulate x --approve-after soon", "--approve-after"},
      {"agents revoke --reason r", "exactly one"},
      {"agents revoke --jti j --subject s --reason r", "exactly one"},
      {"users show ..", "must not be"},
      {"me", "--server"}};
  for (const auto& [arguments, cause] : uses) {
    EXPECT_THAT(Halo(arguments), Prints({"2 error: ", cause})) << arguments;
  }
}

TEST_P(CommandTest, TogglesAreListedAndStaleOnesFound) {
  EXPECT_THAT(Halo("toggle list"), Prints({"github-mcp client no 1 platform 2999-01-01 no\n"}));
  EXPECT_EQ(Halo("toggle stale"), "0 no stale toggles\n");
  Write("policy/old.yaml",
        Document("Toggle", "old", "expires: 2020-01-01\nowner: \"a\\e[2J\\nb\""));
  EXPECT_THAT(Halo("toggle stale"), Prints({"0 NAME", "old 2020-01-01 a[2J b old.yaml\n"}));
  EXPECT_EQ(Json("toggle stale").Count("/stale"), 1);
  EXPECT_THAT(Halo("toggle list --policy-dir missing"), StartsWith("1 error: missing"));
  EXPECT_THAT(Halo("toggle list > /dev/full"), StartsWith("1 error: "));
}

TEST_P(CommandTest, ToggleEvalFollowsRingGroupsAndKills) {
  Replace("policy/policy.yaml", "percent: 50}", "percent: 50}\n  - {name: us, rings: [team]}");
  EXPECT_THAT(Halo("toggle eval --user alice@example.com"),
              Prints({"on github-mcp\n", "bucket 3604"}));
  const std::string bob = "toggle eval --user bob@example.com";
  EXPECT_THAT(Halo(bob), Prints({"off github-mcp\n", "no rule matched"}));
  EXPECT_EQ(Json(bob + " --groups 'a, platform'").At("/toggles/0/rule"), "1");
  EXPECT_EQ(Json(bob + " --ring team").At("/toggles/0/on"), "true");
  EXPECT_EQ(Json(bob + " --ring team --killed github-mcp").At("/toggles/0/on"), "false");
  EXPECT_EQ(Halo(bob + " --ring x\x1b"), "1 error: the policy has no ring x\n");
  EXPECT_EQ(Halo(bob + " --killed x"), "1 error: the policy has no toggle x\n");
}

TEST_P(CommandTest, ExperimentsAreListedAndShown) {
  EXPECT_THAT(Halo("exp list"), Prints({"opus-canary canary traffic running team, canary, ga\n"}));
  EXPECT_THAT(Halo("exp show opus-canary"), Prints({"control 90 yes", "large-1", "alpha 0.05"}));
  EXPECT_EQ(Halo("exp show x"), "1 error: the policy has no experiment x\n");
}

TEST_P(CommandTest, AnExperimentChangesOnlyAlongTheAllowedPaths) {
  const std::string said = Shell(R"sh(
    for from in draft running paused concluded; do
      for verb in start pause conclude; do
        sed -i "s/^status: .*/status: $from/" policy.yaml
        halo exp $verb opus-canary > /dev/null 2>&1 || printf "$?:"
        printf '%s ' $(sed -n 's/^status: //p' policy.yaml)
      done
    done)sh");
  EXPECT_EQ(said,
            "0 running 1:draft 1:draft "
            "1:running paused concluded "
            "running 1:paused concluded "
            "1:concluded 1:concluded 1:concluded ");
}

TEST_P(CommandTest, AnEditReplacesTheFileAndKeepsItsModeAndOtherBytes) {
  Replace("policy/policy.yaml", "status: running", "status:  'running'  # since May");
  // The hard link stands for a reader that has the old file open.
  EXPECT_EQ(
      Shell(R"sh(
    sed -i 's/$/\r/' policy.yaml; chmod 664 policy.yaml; ln policy.yaml ../old
    halo exp pause opus-canary
    sed s/paused/running/ policy.yaml | cmp - ../old
    stat -c %a policy.yaml; ls -A)sh"),
      "0 experiment opus-canary is now paused in policy.yaml\n664\nhalos.yaml\npolicy.yaml\n");
  Replace("policy/policy.yaml", "'paused'  # since May", ">-\r\n  paused");
  EXPECT_THAT(Halo("exp start opus-canary"), Prints({"1 error: ", "policy.yaml"}));
}

TEST_P(CommandTest, ConcurrentEditsOfOneFileAreAllKept) {
  std::string documents;
  for (int i = 1; i <= 8; ++i) {
    documents += Document("Experiment", "e" + std::to_string(i));
  }
  Write("policy/many.yaml", documents);
  EXPECT_EQ(Shell("for i in $(seq 8); do halo exp start e$i > /dev/null & done; wait;"
                  "grep -c 'status: running' many.yaml"),
            "0 8\n");
}

}  // namespace
}  // namespace plane
