// The rule that chooses between a policy directory and a server.

#include "tests/control_plane/shell/fixture.h"

namespace plane::shell_cases {
namespace {

class PolicySourceTest : public ShellCase {};
ON_STORES(PolicySourceTest, "Files");

TEST_P(PolicySourceTest, AServerAndItsDirectoryPrintTheSame) {
  Replace("policy/halos.yaml", "org: acme", R"(org: acme
agents: {actors: [{name: planner}]}
governance:
  freezes:
    - {name: long, reason: audit, scope: {rings: [ga]}, start: 2020-01-01, end: 2999-01-01})");
  Write("policy/more.yaml",
        Document("Toggle", "old", "expires: 2020-01-01\nrules: [{groups: ['a,b']}]") +
            Document("Rollout", "r", R"(axis: traffic
experiment: opus-canary
change: {alias: default}
steps: [{name: some, strategy: canary, percent: 25, bake: 1d}])"));
  Start();
  for (const std::string words :
       {"toggle list", "toggle stale", "toggle eval --user 'zoë+x@example.com'",
        R"(toggle eval --user a --groups 'a\,b' --groups platform --ring ga --killed github-mcp)",
        "whoami --user carol@example.com --groups Platform,b", "exp show opus-canary",
        "rollout list", "rollout plan r", "agents list", "freeze status",
        "freeze check --ring team"}) {
    for (const char* format : {" -o text", " -o json"}) {
      const std::string command = "halo " + words + format;
      EXPECT_THAT(Sh(command), AllOf(StartsWith("0 "), Sh(command + " --policy-dir policy")));
    }
  }
  EXPECT_EQ(Sh("halo exp list -o json"), Sh("halo exp list -o json --policy-dir policy"));
  EXPECT_THAT(Sh("halo rollout status r"), HasSubstr("the controller has not judged"));
  EXPECT_THAT(Sh("halo freeze check"), StartsWith("1 error: ring ga: changes are frozen: long"));
  EXPECT_THAT(Sh("halo toggle eval --user a --ring x"), HasSubstr("422: unknown ring x"));
  EXPECT_EQ(a().Get("/api/v1/toggles?user=a&groups=a%5C,b").At("/preview/decisions/0/on"), "true");
  EXPECT_EQ(a().Get("/api/v1/rollouts/r").Count("/manualOnComplete"), 0);
  EXPECT_EQ(a().Get("/api/v1/policy").At("/agents/actors/0/name"), "planner");
}

TEST_P(PolicySourceTest, FlagsComeFirstThenTheCheckoutThenTheServer) {
  EXPECT_THAT(Sh("halo toggle list"), AllOf(StartsWith("1 error: "), HasSubstr("--policy-dir"),
                                            HasSubstr("--server"), HasSubstr("halo login")));
  Start();
  Sh("cp -r policy branch; sed -i s/github-mcp/unmerged/ branch/policy.yaml");
  EXPECT_THAT(Sh("halo toggle list"), HasSubstr("github-mcp"));
  EXPECT_THAT(Sh("halo toggle list --policy-dir branch"), HasSubstr("unmerged"));
  EXPECT_THAT(Sh("cd branch; halo toggle list"), HasSubstr("unmerged"));
  EXPECT_THAT(Sh("cd branch; halo toggle list --server $HALO_SERVER"), HasSubstr("github-mcp"));
  EXPECT_THAT(Sh("halo toggle list --policy-dir ."), StartsWith("1 error: "));
  EXPECT_THAT(Sh("halo toggle list --policy-dir ''"), StartsWith("1 error: "));
  EXPECT_THAT(Sh("halo toggle list --policy-dir . --server $HALO_SERVER"), StartsWith("2 error: "));
  EXPECT_THAT(Sh("halo exp pause opus-canary"), HasSubstr("run this in a policy directory"));
}

TEST_P(PolicySourceTest, AKilledToggleIsOffUnlessOnlyFilesAreAskedFor) {
  Start();
  Sh("halo kill github-mcp --reason 'it times out'");
  const std::string eval = "halo toggle eval --user alice@example.com";
  EXPECT_THAT(Sh(eval),
              AllOf(HasSubstr("\noff  github-mcp\n"), HasSubstr("killed by alice@example.com at 2"),
                    HasSubstr(": it times out\n")));
  for (const char* format : {" -o text", " -o json"}) {
    EXPECT_EQ(Sh("cd policy; " + eval + format), Sh(eval + format));
  }
  EXPECT_THAT(Sh(eval + " --policy-dir policy"), HasSubstr("\non   github-mcp\n"));
}

TEST_P(PolicySourceTest, EvalInACheckoutWarnsWhenTheKillsCannotBeRead) {
  Start();
  const std::string eval = "; cd policy; halo toggle eval --user alice@example.com";
  for (const char* login : {"unset HALO_TOKEN", "export HALO_TOKEN=wrong"}) {
    EXPECT_THAT(Sh(login + eval), AllOf(StartsWith("0 "), HasSubstr("\non   github-mcp\n"),
                                        HasSubstr("warning: cannot read the kills")));
    EXPECT_THAT(Sh(login + eval + " --server $HALO_SERVER"), StartsWith("1 error: "));
  }
}

}  // namespace
}  // namespace plane::shell_cases
