// The library api/policy/proposals, without a server.

#include <csignal>

#include <fcntl.h>

#include "api/policy/proposals/pull_request.h"
#include "engine/base/disk.h"
#include "tests/control_plane/requests/fixture.h"

namespace plane {
namespace {

namespace proposals = api::proposals;

proposals::Edit JoinRing(const std::string& ring) {
  return {"Ring",
          ring,
          {"membership", "users"},
          api::JsonTexts({kAlice}),
          proposals::Edit::Action::kAppend};
}

class ProposalsTest : public RequestsPlane {
 protected:
  void SetUp() override {
    RequestsPlane::SetUp();
    for (const std::string& variable : forge->Environment()) {
      const std::size_t equals = variable.find('=');
      setenv(variable.substr(0, equals).c_str(), variable.c_str() + equals + 1, 1);
    }
  }
  void TearDown() override { setenv("PATH", old_path.c_str(), 1); }

  std::string Open(const proposals::Repository& repository) const {
    const auto url = OpenPullRequest(repository, request);
    return url.value_or(url.status().ToString());
  }
  void Push(const std::string& script) const {
    forge->Run("cd c; " + script +
               "; git add -A;"
               "git -c user.name=Bob -c user.email=bob@example.com commit -qm More; git push -q");
  }

  std::string old_path = std::getenv("PATH");
  proposals::PullRequest request{"halos/a", "key", "Title", "Body", {JoinRing("beta")}};
};
ON_STORES(ProposalsTest, "Files");

TEST_P(ProposalsTest, InheritedAndGeneratedListsKeepTheirEntries) {
  Write("simple/halos.yaml", "org: acme\nteam: [bob@example.com]\n");
  const std::string profile = "apiVersion: halos.dev/v1\nkind: Profile\nname: ";
  Write("simple/a.yaml", profile + "default\nmcp: {servers: [{name: a, command: [a]}]}");
  Write("simple/b.yaml", profile + "b\nextends: default\nmcp: {}");
  const proposals::Edit server{"Profile",
                               "b",
                               {"mcp", "servers"},
                               *api::ParseJson(R"([{"name":"b","command":["b"]}])").value,
                               proposals::Edit::Action::kAppend};
  const auto changes =
      Must(proposals::PlanEdits(PathOf("simple"), {server, JoinRing("ring0-team")}));
  Must(WriteChanges(PathOf("simple"), changes));
  EXPECT_EQ(forge->Run("tail -n 1 ../simple/b.yaml"),
            "mcp: {servers: [{name: a, command: [a]}, {name: b, command: [b]}]}");
  EXPECT_EQ(forge->Run("tail -n 3 ../simple/rings/ring0-team.yaml"),
            "  users:\n    - bob@example.com\n    - alice@example.com\n");
}

TEST_P(ProposalsTest, AFileBecomesUtf8AndKeepsItsModeAndLink) {
  forge->Run(R"(cd ../policy; (printf '\357\273\277'; sed 's/$/\r/' beta.yaml) > old
      sed '/pilot/a\    - alice@example.com\r' old | tail -c +4 > new; ln -sf real beta.yaml)");
  for (const std::string encoding : {"UTF-8", "UTF-16LE", "UTF-16BE"}) {
    const std::string convert = "cd ../policy; iconv -f UTF-8 -t " + encoding;
    forge->Run(convert + " old > real; chmod 640 real");
    Must(WriteChanges(PathOf("policy"), Must(PlanEdits(PathOf("policy"), request.edits))));
    EXPECT_EQ(forge->Run("cd ../policy; cmp new real; stat -c %a real"), "640\n");
  }
}

TEST_P(ProposalsTest, AUsersCheckoutIsUntouchedAndThePullRequestIsFoundAgain) {
  const std::string clone = forge->Clone("c");
  Push("mkdir 'my policy'; mv *.yaml 'my policy'");
  forge->Run(
      "cd c; git checkout -qb mine; echo x > staged;"
      "git add staged; echo x >> 'my policy/beta.yaml'; echo x > notes");
  const std::string look = "cd c; git status -s; git branch; git diff HEAD; git worktree list";
  const std::string before = forge->Run(look);
  request.has_marker = true;
  ASSERT_EQ(Open({clone + "/my policy"}), Forge::UrlOf(1));
  EXPECT_EQ(Open({clone + "/my policy", "main"}), Forge::UrlOf(1));
  EXPECT_EQ(forge->Run("cat listed"),
            "pr list --state all --search halos-intent: key in:body --json url,body --limit 20\n");
  EXPECT_EQ(forge->Changes(1), "+    - alice@example.com\n");
  EXPECT_EQ(forge->Run(look), before);

  request.intent = "another";
  EXPECT_EQ(Open({clone, "main", true, "my policy"}), Forge::UrlOf(2));
}

TEST_P(ProposalsTest, AClosedPullRequestAndAQuotedMarkerAreNotTaken) {
  const std::string clone = forge->Clone("c");
  forge->BeforeGh(R"([ $2 = create ] || exec cat list)");
  request.is_repeated = request.must_be_open = true;
  Write("forge/list", R"([{"url":"old","state":"CLOSED"}])");
  EXPECT_THAT(Open({clone}), HasSubstr("the pull request old is closed"));
  request.has_marker = true;
  Write("forge/list", R"([{"url":"quoted","body":"<!-- halos-intent: key --> more"},
      {"url":"ours","body":"<!-- halos-intent: key -->\r\n"}])");
  EXPECT_EQ(Open({clone}), "ours");
  forge->Run("rm list");
  EXPECT_THAT(Open({clone}), HasSubstr("gh pr list failed"));
}

TEST_P(ProposalsTest, AReviewersCommitStaysIfGhCannotList) {
  const std::string clone = forge->Clone("c");
  ASSERT_EQ(Open({clone}), Forge::UrlOf(1));
  Push("git checkout -q " + forge->Pull(1, "head") + "; echo reviewed > notes");
  forge->BeforeGh("echo already exists: " + Forge::UrlOf(1) + "; exit 1");
  EXPECT_EQ(Open({clone}), Forge::UrlOf(1));
  EXPECT_THAT(forge->Changes(1), HasSubstr("+reviewed"));
}

TEST_P(ProposalsTest, NothingOutsideTheCloneIsWritten) {
  const std::string clone = forge->Clone("c");
  forge->Run("mkdir c/sub; ln -s c link");
  for (const char* served : {"forge", "forge/link/", "forge/c/sub"}) {
    EXPECT_THAT(Open({clone, "main", true, "", PathOf(served)}), HasSubstr("a clone of its own"));
  }
  EXPECT_THAT(Open({clone + "/sub", "main", true}), HasSubstr("not the root"));
  EXPECT_THAT(Open({clone, "main", true, "../../policy"}), HasSubstr("policySubdir"));
  EXPECT_THAT(Open({clone, "--all", true}), HasSubstr("policyBase"));
  Push("ln -sf " + PathOf("policy/beta.yaml") + " beta.yaml");
  EXPECT_THAT(Open({clone, "main", true}), HasSubstr("links to a file outside"));
  for (const char* prefix : {"main", "halos", "halos/a..b", "halos/a.lock/b", "halos/-a"}) {
    request.branch_prefix = prefix;
    EXPECT_THAT(Open({clone}), HasSubstr("not a valid branch name"));
  }
}

TEST_P(ProposalsTest, AProgramInheritsNothingAndEndsAtTheLimit) {
  const auto run = [&](const std::vector<std::string>& argv, const proposals::Limit& limit = {}) {
    const auto output = RunProgram(PathOf("forge"), argv, limit);
    return output.value_or(output.status().ToString());
  };
  const engine::Fd inheritable(open("/dev/null", O_RDONLY));
  EXPECT_EQ(run({"ls", "/proc/self/fd"}), "0\n1\n2\n3");
  AtOnce(1, [&](int) {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, nullptr);
    EXPECT_EQ(run({"grep", "SigBlk", "/proc/self/status"}), "SigBlk:\t0000000000000000");
    return 0;
  });
  EXPECT_EQ(run({"sh", "-c", "cat; echo $GIT_TERMINAL_PROMPT"}), "0");
  EXPECT_THAT(run({"no-such-program"}), HasSubstr("check that it is installed"));
  EXPECT_THAT(run({"sh", "-c", "flock child sleep 600; :"},
                  {engine::Deadline::After(std::chrono::milliseconds(100))}),
              HasSubstr("time limit"));
  EXPECT_EQ(forge->Run("flock -w 30 child echo free"), "free\n");
}

}  // namespace
}  // namespace plane
