// Pull requests on each forge, and what becomes of them once they are open.

#include <filesystem>

#include "api/common/text_file.h"
#include "api/policy/proposals/origin.h"
#include "tests/control_plane/controller/site.h"
#include "tests/control_plane/requests/fixture.h"
#include "tests/control_plane/requests/forge_server.h"

namespace plane {
namespace {

constexpr char kReviewersGit[] = "git -c user.name=Bob -c user.email=bob@example.com ";

// Pushes a reviewer's commit to a branch, and returns it.
std::string CommitAsReviewer(const Forge& forge, const std::string& branch,
                             const std::string& options = "-m Review") {
  return forge.Run("rm -rf review; git clone -q --template= -b " + branch +
                   " remote review; cd review; echo reviewed > notes; git add notes; " +
                   kReviewersGit + "commit -q " + options + "; git push -qf; git rev-parse HEAD");
}

std::string TipOfBranch(const Forge& forge, const std::string& branch) {
  return forge.Run("git -C remote rev-parse -q --verify " + branch + " || :");
}

class ForgesTest : public RequestsPlane {
 protected:
  void TearDown() override { a() = {}; }

  // Gives a() an empty clone and a token, as docs/forges.md does.
  void StartOn(const ForgeManner& manner) {
    a() = {};
    kind = manner.kind;
    server.emplace(manner, *forge);
    forge->Run("git init -q --template= " + kind + "; cd " + kind + "; git remote add origin " +
               server->CloneUrl() + "; git config credential.helper 'store --file=../stored'");
    portal["forge"] = kind;
    portal["forgeTokenFile"] = Write("token", server->state().token + "\n");
    flags["log-level"] = "info";
    a() = StartWriter(kind);
    EXPECT_TRUE(Eventually([&] { return HasLogged("pull requests can be opened"); }))
        << a().server->process().Stderr();
  }

  bool HasLogged(const std::string& text) {
    return a().server->process().Stderr().find(text) != std::string::npos;
  }

  std::string AskAs(const std::string& name, const std::string& why = "new model") {
    return Ask(a(), name + "-" + kind + "@example.com", "ring-opt-in", "beta", why).At("/id");
  }

  std::string BranchOfRequest(const std::string& id) const {
    return forge->Run("printf %s $(git -C remote branch --list 'halos/request-" + id + "-*')");
  }

  Answer ProposeExpiry(const std::string& day) {
    return a().Post("/api/v1/toggles/hook/propose", R"({"reason":"x","expires":")" + day + "\"}");
  }

  // Merges the branches, and lets the server see a new policy.
  void Merge(const std::string& branches) {
    forge->Run("rm -rf review; git clone -q --template= remote review; cd review; for b in " +
               branches + "; do " + kReviewersGit +
               "merge -q --no-edit origin/$b; done; git push -q; cp beta.yaml ../../policy/new;"
               "mv ../../policy/new ../../policy/beta.yaml");
    a().Get("/api/v1/policy");
  }

  void ExpectRefreshed(const std::string& branch) {
    const std::string main = TipOfBranch(*forge, "main");
    EXPECT_TRUE(Eventually([&] { return TipOfBranch(*forge, branch + "^") == main; }))
        << a().server->process().Stderr();
  }

  std::string RunHalo(std::vector<std::string> words) const {
    words.insert(words.begin(), support::Program("halo"));
    const auto run = Must(support::RunProcess({words, forge->Environment()},
                                              engine::Deadline::After(std::chrono::minutes(1))));
    return run.out + run.err;
  }

  std::string kind = "gh";
  std::optional<ForgeServer> server;
};
ON_STORES(ForgesTest, "Files");

TEST_P(ForgesTest, EachForgeNeedsOnlyATokenWhichStaysSecret) {
  // Every call of git notes its arguments.
  forge->Run(R"(printf '#!/bin/sh\necho "$*" >> "%s"\nexec %s "$@"\n' "$PWD/arguments" \
      $(command -v git) > bin/git; chmod +x bin/git)");
  const std::vector<std::string> doctor = {"doctor", "--portal-config", PathOf("portal.json")};
  for (const ForgeManner& manner : kForgeManners) {
    SCOPED_TRACE(manner.kind);
    StartOn(manner);
    server->Change([](ForgeServer::State& state) { state.token = "second-hunter2"; });
    EXPECT_THAT(RunHalo(doctor),
                testing::AllOf(HasSubstr("fail  forge"), HasSubstr("401: access token does not"),
                               HasSubstr("forgeTokenFile"), Not(HasSubstr("hunter2"))));
    const std::string id = AskAs("ann", "```\n/merge");
    EXPECT_EQ(Decide(a(), id).status, 502);
    Write("token", "second-hunter2");
    ASSERT_EQ(Decide(a(), id).At("/prURL"), server->UrlOf(1)) << a().server->process().Stderr();
    const ForgeServer::Pull pull = server->state().pulls.at(0);
    EXPECT_EQ(pull.head + " " + pull.base, BranchOfRequest(id) + " main");
    EXPECT_THAT(pull.body, HasSubstr(kind == "gitlab" ? "\n\u200D/merge" : "\n/merge"));
    EXPECT_FALSE(HasLogged("hunter2"));
  }
  EXPECT_THAT(RunHalo(doctor), HasSubstr("ok    forge"));
  EXPECT_EQ(forge->Run("cat calls; grep -rl hunter2 . || :"), "");
}

TEST_P(ForgesTest, EachForgeKeepsReviewsAndEndsConflictsAndDeniedRequests) {
  for (const ForgeManner& manner : kForgeManners) {
    SCOPED_TRACE(manner.kind);
    StartOn(manner);
    const auto lose_answer = [&](const std::string& id) {
      server->Change([](ForgeServer::State& state) { state.loses_next_answer = true; });
      EXPECT_THAT(Decide(a(), id).Said(), HasSubstr("answered 502"));
      server->Change([](ForgeServer::State& state) { state.is_api_down = false; });
      return BranchOfRequest(id);
    };
    const std::string first = AskAs("ann");
    const std::string reviewed = lose_answer(first);
    const std::string review = CommitAsReviewer(*forge, reviewed, "--allow-empty -m Review");
    server->Change([&](ForgeServer::State& state) {
      state.pulls.push_back({.head = reviewed, .is_fork = true});
    });
    ASSERT_EQ(Decide(a(), first).At("/prURL"), server->UrlOf(1));
    EXPECT_EQ(TipOfBranch(*forge, reviewed), review);

    const std::string later = AskAs("ben");
    ASSERT_EQ(Decide(a(), later).At("/prURL"), server->UrlOf(3));
    Merge(reviewed);
    ExpectRefreshed(BranchOfRequest(later));

    const std::string denied = AskAs("dan");
    lose_answer(denied);
    EXPECT_EQ(Decide(a(), denied, "deny").status, 200);
    EXPECT_TRUE(Eventually([&] { return BranchOfRequest(denied).empty(); }));
    EXPECT_FALSE(server->state().pulls.at(3).is_open);
    EXPECT_TRUE(server->state().pulls.at(2).is_open);
  }
}

TEST_P(ForgesTest, TheTokenFollowsNoRedirect) {
  ForgeServer elsewhere(kForgeManners[0], *forge);
  StartOn(kForgeManners[0]);
  server->Change([&](ForgeServer::State& state) { state.redirects_to = elsewhere.url(); });
  EXPECT_EQ(Decide(a(), AskAs("ann")).status, 502);
  EXPECT_THAT(RunHalo({"doctor", "--portal-config", PathOf("portal.json")}),
              HasSubstr("follows no redirect"));
  EXPECT_GT(elsewhere.state().requests, 0);
  EXPECT_EQ(elsewhere.state().credentials, 0);
}

TEST_P(ForgesTest, TheForgeFollowsFromOrigin) {
  struct Case {
    std::string origin, kind, url, result;
  };
  const Case cases[] = {
      {"https://github.com/a/b.git", "", "", "github https://api.github.com a/b"},
      {"https://u:p@Acme.ghe.com/a/b/", "", "", "github https://api.acme.ghe.com a/b"},
      {"ssh://git@ssh.github.com:443/a/b.git", "", "", "github https://api.github.com a/b"},
      {"git@gitlab.com:a/b/c.git", "", "", "gitlab https://gitlab.com/api/v4 a/b/c"},
      {"https://codeberg.org/a/b", "", "", "forgejo https://codeberg.org/api/v1 a/b"},
      {"https://example.com:8443/a/b", "github", "", "github https://example.com:8443/api/v3 a/b"},
      {"https://example.com/git/a/b", "gitea", "https://example.com:443/git/", "/git/api/v1 a/b"},
      {"ssh://git@alias:2222/a/b", "gitea", "https://example.com", "example.com/api/v1 a/b"},
      {"https://example.com/a/b", "", "", "set --forge to"},
      {"https://example.com/git/a/b", "gitea", "", "set --forge-url"},
      {"http://example.com/a/b", "gitea", "", "only over https"},
      {"https://other.example.com/a/b", "gitea", "https://example.com", "not below --forge-url"},
      {"/srv/a/b", "gitea", "", "not the https or ssh URL"},
      {"https://example.com/a/b", "svn", "", "--forge must be one of"},
      {"https://example.com/a/b", "gitea", "http://example.com", "--forge-url must be an https"}};
  api::proposals::Repository repository{forge->Clone("c")};
  for (const Case& one : cases) {
    forge->Run("git -C c remote set-url --push origin " + one.origin);
    repository.forge = {one.kind, one.url, Write("token", "hunter2")};
    const absl::Status checked = CheckRepository(repository);
    const auto origin = checked.ok() ? FindOrigin(repository, {}) : checked;
    EXPECT_THAT(origin.ok() ? origin->kind + " " + origin->api + " " + origin->project
                            : origin.status().ToString(),
                HasSubstr(one.result));
  }
  repository.forge = {.token_file = "hunter2"};
  EXPECT_EQ(
      CheckRepository(repository),
      absl::FailedPreconditionError("--forge-token-file must name a file that Halo can read"));
}

TEST_P(ForgesTest, GhGetsTheRepositoryThatWasPushedToAndIsCheckedAtTheStart) {
  forge->Clone("a");
  forge->Run(R"(cd a; git remote set-url origin git@git.example.com:acme/policy.git
      git remote add upstream git@git.example.com:public/policy.git; git config ssh.variant simple
      git config core.sshCommand 'f() { ${2%% *} ../remote; }; f')");
  forge->BeforeGh(R"(echo "$GH_REPO" > repository; [ $2 = create ] || exit 1)");
  a() = StartWriter("a", {"GH_REPO=git.example.com/public/policy"});
  ASSERT_EQ(Decide(a(), AskAs("ann")).Said(), "200");
  ASSERT_EQ(forge->Run("sort -u repository"), "git.example.com/acme/policy\n");
  EXPECT_TRUE(Eventually([&] { return HasLogged("with forgeTokenFile Halo needs no gh"); }));
}

TEST_P(ForgesTest, AnAmendedCommitIsNeverOverwritten) {
  StartWriters();
  const std::string id = AskAs("ann");
  forge->BeforeGh("exit 1");
  EXPECT_EQ(Decide(a(), id).status, 502);
  const std::string review = CommitAsReviewer(*forge, BranchOfRequest(id), "--amend --no-edit");
  forge->BeforeGh("");
  EXPECT_THAT(Decide(a(), id).Said(), HasSubstr("which Halo does not overwrite"));
  forge->BeforeGh("echo already exists: " + Forge::UrlOf(7) + "; exit 1");
  EXPECT_EQ(Decide(a(), id).At("/prURL"), Forge::UrlOf(7));
  EXPECT_EQ(TipOfBranch(*forge, BranchOfRequest(id)), review);
}

TEST_P(ForgesTest, OnlyUntouchedAndCompatibleChangesAreRefreshed) {
  StartWriters();
  std::vector<std::string> branches;
  for (const char* name : {"ann", "ben", "dan"}) {
    const std::string id = AskAs(name);
    ASSERT_EQ(Decide(a(), id).status, 200);
    branches.push_back(BranchOfRequest(id));
  }
  ASSERT_EQ(ProposeExpiry("2998-01-01").status, 200);
  ASSERT_EQ(ProposeExpiry("2997-01-01").status, 200);
  const std::string other_value = TipOfBranch(*forge, forge->Pull(5, "head"));
  const std::string review = CommitAsReviewer(*forge, branches[2]);
  const std::string interrupted = AskAs("eve");
  forge->BeforeGh("exit 1");
  EXPECT_EQ(Decide(a(), interrupted).status, 502);
  forge->BeforeGh(R"([ $2 = close ] && exit; echo "[{\"url\":\"$6\"}]"; exit)");
  Merge(branches[0] + " " + forge->Pull(4, "head"));
  ExpectRefreshed(branches[1]);
  EXPECT_EQ(forge->Changes(2), "+    - ben-gh@example.com\n");

  // This needs another round, so the first has ended afterwards.
  EXPECT_EQ(Decide(a(), interrupted, "deny").status, 200);
  EXPECT_TRUE(Eventually([&] { return BranchOfRequest(interrupted).empty(); }));
  EXPECT_THAT(forge->Run("cat calls"), HasSubstr("pr close"));
  EXPECT_EQ(TipOfBranch(*forge, branches[2]), review);
  EXPECT_EQ(TipOfBranch(*forge, forge->Pull(5, "head")), other_value);
}

TEST_P(ForgesTest, AnAbandonedApprovalKeepsItsBranchWhileTheRequestIsPending) {
  StartWriters();
  const std::string pending = Ask(a(), kAlice, "mcp-server", "wiki").At("/id");
  forge->BeforeGh("exit 1");
  EXPECT_EQ(Decide(a(), pending).status, 502);
  a() = {};
  a() = StartWriter("a", ClockOffBy("+26h"));
  EXPECT_TRUE(Eventually([&] { return Story(a(), pending).starts_with("pending abandoned"); }));
  a() = {};
  a() = StartWriter("a");
  const std::vector<std::string> denied = {AskAs("ann"), AskAs("ben")};
  for (const std::string& id : denied) {
    EXPECT_EQ(Decide(a(), id).status, 502);
  }
  forge->BeforeGh("");
  for (const std::string& id : denied) {
    EXPECT_EQ(Decide(a(), id, "deny").status, 200);
    ASSERT_TRUE(Eventually([&] { return BranchOfRequest(id).empty(); }));
  }
  EXPECT_NE(BranchOfRequest(pending), "");
}

TEST_P(ForgesTest, GitDetachesNothingAndOutlivesTheUnitsSignal) {
  forge->Clone("a");
  forge->Run(R"(mkdir a/.git/hooks; cd a/.git/hooks
      echo 'git config gc.autoDetach > ../seen; git config maintenance.autoDetach >> ../seen; :' |
        sed '1i #!/bin/sh' > pre-push; chmod +x pre-push)");
  StartWriters();
  EXPECT_EQ(Decide(a(), AskAs("ann")).status, 200);
  EXPECT_EQ(forge->Run("cat seen"), "false\nfalse\n");
  EXPECT_THAT(Must(api::ReadTextFile(HALO_SOURCE_ROOT "/deploy/systemd/halo.service.in")),
              HasSubstr("\nKillMode=mixed\n"));
}

class ControllersForgeTest : public Site {
 protected:
  void SetUp() override {
    Site::SetUp();
    Replace("policy/policy.yaml", "status: running", "status: draft");
    Write("policy/a.yaml", GuardedExperiment("exp-a"));
    UseForge();
    MakeBetter("exp-a");
  }
};
ON_STORES(ControllersForgeTest, "Files");

TEST_P(ControllersForgeTest, AnEventDoesNotWaitForAPullRequestThatKeepsFailing) {
  forge->BeforeGh("echo unknown host >&2; exit 1");
  for (const int events : {0, 0, 1, 1}) {
    EXPECT_EQ(RunOnce().exit.code, 1);
    EXPECT_EQ(Events().Count(), events);
  }
  EXPECT_THAT(Events().At("/0/prError"), HasSubstr("unknown host"));
}

TEST_P(ControllersForgeTest, ALaggingSearchCostsNoReview) {
  forge->BeforeGh("exec > lost");
  EXPECT_EQ(RunOnce().exit.code, 1);
  const std::string review = CommitAsReviewer(*forge, forge->Pull(1, "head"));
  forge->BeforeGh(R"(case "$2 $5" in
      'list --search') echo '[]' ;;
      'list --head') echo '[{"url":"https://git.example.com/pull/1"}]' ;;
      *) echo already exists: https://git.example.com/pull/1; false ;;
    esac; exit)");
  EXPECT_EQ(RunOnce().exit.code, 0);
  EXPECT_EQ(Events().At("/0/prURL"), Forge::UrlOf(1));
  EXPECT_EQ(TipOfBranch(*forge, forge->Pull(1, "head")), review);
}

TEST_P(ControllersForgeTest, EachForgeFindsALostPullRequestAfterItsVerdictHasEnded) {
  int events = 0;
  for (const ForgeManner& manner : kForgeManners) {
    SCOPED_TRACE(manner.kind);
    ForgeServer server(manner, *forge);
    forge->Run("git -C clone remote set-url origin " + server.CloneUrl());
    const std::vector<std::string> more = {"--forge", manner.kind, "--forge-token-file",
                                           Write("token", server.state().token)};
    Write("policy/a.yaml", GuardedExperiment("exp-a") + "# " + manner.kind + "\n");
    server.Change([](ForgeServer::State& state) { state.loses_next_answer = true; });
    EXPECT_EQ(RunOnce(more).exit.code, 1);
    server.Change([](ForgeServer::State& state) { state.is_api_down = false; });
    Replace("policy/a.yaml", "running", "concluded");
    EXPECT_EQ(RunOnce(more).exit.code, 0);
    EXPECT_EQ(Events().At("/" + std::to_string(events++) + "/prURL"), server.UrlOf(1));
  }
}

}  // namespace
}  // namespace plane
