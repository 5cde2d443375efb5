// Pull requests on each forge.

#include "tests/control_plane/requests/forges_fixture.h"

namespace plane {
namespace {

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
    if (events > 0) {  // A new run needs new rows.
      RunOnce(more);
      MakeBetter("exp-a");
    }
    server.Change([](ForgeServer::State& state) { state.loses_next_answer = true; });
    EXPECT_EQ(RunOnce(more).exit.code, 1);
    server.Change([](ForgeServer::State& state) { state.is_api_down = false; });
    Replace("policy/a.yaml", "running", "concluded");
    EXPECT_EQ(RunOnce(more).exit.code, 0);
    EXPECT_EQ(Events().At("/" + std::to_string(events++) + "/prURL"), server.UrlOf(1));
  }
}

TEST_P(ForgesTest, ARateLimitPausesTheTokenAndCountsAsAFailure) {
  StartOn(kForgeManners[0]);
  const std::string id = AskAs("ann");
  const auto use_new_token = [&](const std::optional<api::Response>& refusal) {
    server->Change([&](ForgeServer::State& state) {
      Write("token", state.token += "x");
      state.refusal = refusal;
      state.refused = 0;
    });
  };
  use_new_token(api::JsonResponse(403, R"({"message":"Resource not accessible"})"));
  EXPECT_THAT(Decide(a(), id).Said(), HasSubstr("the token may write"));
  for (const api::Response& refusal : std::vector<api::Response>{
           api::JsonResponse(403, "{}").With("Retry-After", "300"),
           api::JsonResponse(403, R"({"message":"You have exceeded a secondary rate limit."})")}) {
    use_new_token(refusal);
    EXPECT_THAT(Decide(a(), id).Said(),
                testing::AllOf(HasSubstr("asked for a pause"), Not(HasSubstr("token"))));
    EXPECT_EQ(Decide(a(), id).status, 502);
    EXPECT_EQ(server->state().refused, 1);
  }
  EXPECT_THAT(a().Get("/metrics").body,
              testing::ContainsRegex("halo_pull_request_failures_total [1-9]"));
  use_new_token(std::nullopt);
  Decide(a(), id);
  EXPECT_EQ(server->state().pulls.size(), 1U);
}

TEST_P(ForgesTest, GhIsNotRunAgainAfterARateLimit) {
  StartWriters();
  const std::string id = AskAs("ann");
  forge->BeforeGh("echo GraphQL: API rate limit exceeded >&2; exit 1");
  EXPECT_EQ(Decide(a(), id).status, 502);
  forge->BeforeGh("");
  EXPECT_THAT(Decide(a(), id).Said(), HasSubstr("asked for a pause"));
}

}  // namespace
}  // namespace plane
