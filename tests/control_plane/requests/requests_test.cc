#include <atomic>

#include "tests/control_plane/requests/fixture.h"

namespace plane {
namespace {

class AccessRequestTest : public RequestsPlane {};
ON_BOTH_STORES(AccessRequestTest);

TEST_P(AccessRequestTest, C20P10RequestsAreCheckedAndDevelopersSeeOnlyTheirOwn) {
  StartTwo();
  const std::string good = R"({"kind":"model","item":"large","justification":"x"})";
  const std::string longest = good + std::string(65536 - good.size(), ' ');
  EXPECT_THAT(a().Post(kRequestsRoute, good + "{}").Said(), HasSubstr("400 invalid JSON: "));
  EXPECT_EQ(a().Post(kRequestsRoute, longest + " ").Said(), "400 the body is over 65536 bytes");
  EXPECT_EQ(Ask(a(), kAlice, "model", "large", " \n\u00A0").status, 422);
  EXPECT_EQ(Ask(a(), kAlice, "model", "large", std::string(1001, 'x')).status, 422);
  for (const char* kind : {"root", "ring-opt-in", "mcp-server", "model", "harness"}) {
    EXPECT_EQ(Ask(a(), kAlice, kind, "team").status, 422) << kind;
  }
  EXPECT_EQ(b().Get(kRequestsRoute).Count(), 0);

  const Answer made = Ask(a());
  EXPECT_EQ(made.status, 201);
  EXPECT_THAT(made.body, HasSubstr(R"("user":"alice@example.com","kind":"ring-opt-in",)"
                                   R"("item":"beta","justification":"new model","ring":"ga",)"
                                   R"("status":"pending","createdAt":)"));
  EXPECT_EQ(LastDetails("request.create"), R"({"item":"beta","kind":"ring-opt-in","ticket":""})");
  EXPECT_EQ(Ask(b(), "Alice@example.com").Said(),
            "409 you already have a pending request for this");
  EXPECT_EQ(Ask(b(), kCarol, "ring-opt-in", "beta", " " + std::string(1000, 'x')).status, 201);
  EXPECT_EQ(a().Post(kRequestsRoute, longest).status, 201);

  EXPECT_EQ(b().Get(kRequestsRoute, Session(kAlice)).Count(), 1);
  EXPECT_EQ(b().Get("/api/v1/requests?user=ops", Session(kAlice)).Count(), 0);
  EXPECT_EQ(b().Get(kRequestsRoute, Session(kCarol, {"approvers"})).At("/2/user"), kAlice);
  const Answer page = b().Get("/api/v1/requests?status=pending&q=BETA&limit=1&offset=1");
  EXPECT_EQ(page.At("/0/user") + page.Header("x-total-count"), "alice@example.com2");
  EXPECT_EQ(b().Get("/api/v1/requests?user=OPS").Count(), 1);
  EXPECT_EQ(b().Get("/api/v1/requests?status=decided").Count(), 0);
  EXPECT_EQ(b().Get("/api/v1/requests?status=open").status, 400);
  EXPECT_EQ(b().Get("/api/v1/requests?limit=-1").status, 400);

  Replace("policy/halos.yaml", "enabled: true", "enabled: false");
  EXPECT_EQ(a().Post(kRequestsRoute, "{").Said(), "403 self-service is disabled");
}

TEST_P(AccessRequestTest, C21OneOfEqualRequestsIsCreated) {
  StartTwo();
  for (int round = 0; round < 50; ++round) {
    const std::string user = std::to_string(round) + "@example.com";
    ASSERT_EQ(AtOnce(2, [&](int i) { return Ask(i == 0 ? a() : b(), user).status; }),
              "201x1 409x1");
  }
  EXPECT_EQ(AtOnce(50, [&](int i) { return Ask(i % 2 == 0 ? a() : b()).status; }), "201x1 409x49");
}

TEST_P(AccessRequestTest, C22P11P12AnApprovalProposesOneLineFromACleanClone) {
  StartWriters();
  forge->Run(
      "cd a; git checkout -qb stray; echo x > stray.yaml; echo x >> beta.yaml;"
      "git add beta.yaml; : > .git/index.lock");
  const std::string id = Ask(other(), kAlice, "ring-opt-in", "beta", "<b>@all ```").At("/id");
  const std::string path = "/api/v1/requests/" + id + "/approve";
  EXPECT_EQ(a().Post(path, "", Session("ALICE@example.com", {"approvers"})).Said(),
            "403 you cannot decide your own request");
  EXPECT_EQ(a().Post(path, "", Session(kCarol, {"operators"})).status, 403);
  EXPECT_EQ(Decide(a(), "unknown").Said(), "404 request not found");
  const Answer approved = Decide(a(), id);
  ASSERT_EQ(approved.At("/prURL"), Forge::UrlOf(1)) << approved.body;
  EXPECT_EQ(approved.At("/decidedBy"), kCarol);
  EXPECT_EQ(Decide(other(), id).Said(), "409 request is approved");
  EXPECT_EQ(LastDetails("request.approve"),
            R"({"item":"beta","kind":"ring-opt-in","prUrl":"https://git.example.com/pull/1",)"
            R"("ticket":"","user":"alice@example.com"})");

  EXPECT_THAT(forge->Branches(),
              testing::MatchesRegex("halos/request-" + id + "-[0-9a-f]{6}\nmain\n"));
  EXPECT_EQ(forge->Changes(1), "+    - alice@example.com\n");
  EXPECT_THAT(forge->Pull(1, "body"), HasSubstr("````text\n<b>@\u200Dall ```\n````\n"));
  EXPECT_EQ(forge->Run("git -C remote log --format=%s main.." + forge->Pull(1, "head")),
            forge->Pull(1, "title") + "\n");
  EXPECT_EQ(forge->Run("cat calls; cd a; git status -s; git branch; git worktree list | wc -l;"
                       "cmp beta.yaml ../../policy/beta.yaml"),
            "pr create\n* main\n  stray\n1\n");
}

TEST_P(AccessRequestTest, C23AFailedApprovalStaysPendingAndCanBeRepeated) {
  StartWriters();
  const std::string id = Ask(a(), kAlice, "mcp-server", "wiki").At("/id");
  forge->BeforeGh("echo 'no https://bot:p@ss@git.example.com/a?key=b' >&2; exit 1");
  EXPECT_EQ(Decide(a(), id).Said(),
            "502 could not open the pull request yet, and Halo will try again: "
            "gh pr create failed: no https://***@git.example.com/a?***");
  EXPECT_EQ(Story(other(), id), "pending pending request.create");
  const std::string records = a().Get("/api/v1/streams/effects/records").body;
  EXPECT_THAT(records, HasSubstr(id));
  EXPECT_THAT(records, Not(HasSubstr("hush-hush")));
  forge->BeforeGh("");
  ASSERT_EQ(Decide(other(), id).Said(), "200");
  EXPECT_EQ(Story(a(), id), "approved done request.create request.approve");
  EXPECT_EQ(forge->Branches(), forge->Pull(1, "head") + "\nmain\n");
  EXPECT_EQ(
      forge->Changes(1),
      "+mcp:\n+  servers:\n+    - name: wiki\n"
      "+      url: https://wiki.example.com/mcp\n+      headers:\n+        X-Key: hush-hush\n");
  EXPECT_THAT(forge->Pull(1, "body"), HasSubstr("everyone on the profile `base`"));
  EXPECT_THAT(forge->Pull(1, "body"), Not(HasSubstr("hush-hush")));
}

TEST_P(AccessRequestTest, C24OneOfFiftyApprovalsOpensThePullRequest) {
  StartWriters();
  const std::string id = Ask(a()).At("/id");
  HoldGh();
  std::atomic<int> answered = 0;
  const auto approve = [&](int i) {
    const int status = Decide(i % 2 == 0 ? a() : other(), id).status;
    if (++answered == 49 || status != 409) {
      AwaitGh();
      EXPECT_EQ(Decide(other(), id, "deny").Said(),
                status == 200 ? "409 request is approved" : "409 request is being decided");
      ReleaseGh();
    }
    return status;
  };
  EXPECT_EQ(AtOnce(50, approve), "200x1 409x49");
  EXPECT_EQ(forge->Run("cat calls"), "pr create\n");
}

TEST_P(AccessRequestTest, C26P13DenialsModelsAndHarnessesOpenNoPullRequest) {
  StartWriters();
  for (const Answer& made :
       {Ask(a(), kAlice, "model", "large"), Ask(a(), kAlice, "harness", "codex")}) {
    const Answer approved = Decide(other(), made.At("/id"));
    EXPECT_EQ(approved.At("/status") + approved.At("/prURL"), "approved<absent>");
    EXPECT_THAT(approved.At("/note"), HasSubstr("a policy owner must apply"));
  }
  const std::string id = Ask(a()).At("/id");
  EXPECT_THAT(Decide(a(), id, "deny", "{").Said(), HasSubstr("400 invalid JSON: "));
  EXPECT_THAT(Decide(a(), id, "approve", R"({"until":"friday"})").Said(),
              HasSubstr(R"(400 invalid JSON: "until" is an unknown member)"));
  EXPECT_EQ(Decide(other(), id, "deny", R"({"note":" Not yet. "})").At("/note"), "Not yet.");
  EXPECT_EQ(Decide(a(), id).Said(), "409 request is denied");
  EXPECT_EQ(Story(a(), id), "denied request.create request.deny");
  EXPECT_EQ(Ask(a()).status, 201);

  const std::string member = Ask(a(), "bob@example.com").At("/id");
  EXPECT_THAT(Decide(a(), member).At("/note"), HasSubstr("the policy already grants this"));
  EXPECT_EQ(Story(a(), member), "approved request.create request.approve");
  EXPECT_EQ(forge->Branches(), "main\n");
}

TEST_P(AccessRequestTest, P14AnExperimentsStatusIsProposed) {
  const std::string path = "/api/v1/experiments/opus-canary/status";
  const std::string pause = R"({"status":"paused"})";
  Start();
  for (const char* bad : {"{", R"({"status":"draft"})"}) {
    EXPECT_EQ(a().Post(path, bad).Said(), "422 status must be one of running, paused, concluded");
  }
  EXPECT_EQ(a().Post("/api/v1/experiments/none/status", pause).status, 404);
  EXPECT_EQ(a().Post(path, R"({"status":"running"})").Said(), "409 experiment is already running");
  EXPECT_EQ(a().Post(path, pause).Said(), "501 no policy writer configured (portal policyRepoDir)");
  EXPECT_THAT(Decide(a(), Ask(a()).At("/id")).At("/note"), HasSubstr("a policy owner must apply"));

  a() = {};
  StartWriters();
  HttpHeaders keyed = Session(kCarol, {"operators"});
  keyed.emplace_back("Idempotency-Key", "once");
  forge->BeforeGh("exit 1");
  EXPECT_EQ(other().Post(path, pause, keyed).status, 502);
  forge->BeforeGh("");
  ASSERT_EQ(a().Post(path, pause, keyed).At("/prURL"), Forge::UrlOf(1));
  EXPECT_EQ(other().Post(path, pause, keyed).Header("idempotent-replayed"), "true");
  EXPECT_EQ(a().Post(path, R"({"status":"concluded"})", keyed).status, 422);
  EXPECT_THAT(forge->Branches(),
              testing::MatchesRegex("halos/status-paused-opus-canary-.{6}\nmain\n"));
  EXPECT_THAT(forge->Pull(1, "body"), HasSubstr("\n-status: running\n+status: paused\n"));
  EXPECT_EQ(LastDetails("experiment.status"),
            R"({"prUrl":"https://git.example.com/pull/1","status":"paused"})");
}

TEST_P(AccessRequestTest, P15AToggleChangeIsCheckedAndProposed) {
  a() = StartWriter("a");
  const auto propose = [&](const std::string& fields, const std::string& name = "hook") {
    return a()
        .Post("/api/v1/toggles/" + name + "/propose", R"({"reason":"why",)" + fields + "}")
        .Said();
  };
  const char* const refused[][2] = {
      {R"("default":null)", "422 nothing to change"},
      {R"("other":1)", "400 .*other.* is an unknown member"},
      {R"("default":true,"expire":"2998-01-01")", "400 .*expires is missing"},
      {R"("default":true,"effect":"off")", "400 .*cannot change effect"},
      {R"("default":"yes")", "400 invalid JSON"},
      {R"("expires":"2030-02-30")", "422 expires"},
      {R"("percent":5)", "422 rule is required"},
      {R"("rule":"0","default":true)", "422 rule needs"},
      {R"("rule":"0","percent":101)", "422 percent"},
      {R"("rule":"0","addUsers":["a\nb"])", "422 each entry"},
      {R"("rule":"1","percent":5)", "422 .*no entry"},
      {R"("rule":"0","addRings":["nowhere"])", "422 .*new error.*nowhere"},
      {R"("rule":"0","removeUsers":["x"])", "422 .*not in the list"},
      {R"("rule":"0","removeGroups":["eng"])", "422 .*would become empty"},
      {R"("default":false,"rule":"0","addRings":["team"])", "422 the policy already says so"}};
  for (const auto& [fields, answer] : refused) {
    EXPECT_THAT(propose(fields), testing::ContainsRegex(answer));
  }
  EXPECT_EQ(a().Post("/api/v1/toggles/hook/propose", R"({"default":true})").status, 422);
  EXPECT_EQ(propose(R"("default":true)", "none"), "404 toggle not found");
  EXPECT_EQ(forge->Branches(), "main\n");
  EXPECT_EQ(a().Get("/api/v1/effects").Count("/effects"), 0);

  ASSERT_EQ(propose(R"("expires":"2998-01-01","rule":"early","percent":0,"removeRings":["team"],)"
                    R"("addGroups":["no"],"removeGroups":["eng"],"ticket":"OPS-7")"),
            "200");
  EXPECT_EQ(forge->Changes(1),
            "-expires: 2999-01-01\n+expires: 2998-01-01\n"
            "-    rings: [team, gone]\n-    groups: [eng]\n"
            "+    rings: [gone]\n+    groups:\n+      - \"no\"\n+    percent: 0\n");
  EXPECT_THAT(forge->Pull(1, "head"), testing::MatchesRegex("halos/toggle-hook-.{6}-.{6}"));
  EXPECT_THAT(LastDetails("toggle.propose"), testing::ContainsRegex("percent=0.*pull/1.*why"));
}

class TypedRequestTest : public RequestsPlane {};
ON_STORES(TypedRequestTest, "Files");

TEST_P(TypedRequestTest, ARefusalOfLongTextNamesTheFieldOrTheLimit) {
  Start();
  const auto escapes = [](int count) {
    std::string text;
    while (count-- > 0) {
      text += "\\u0436";
    }
    return text;
  };
  const std::string ask = R"({"kind":"model","item":"large","justification":")";
  EXPECT_THAT(Ask(a(), kAlice, "model", "large", std::string(9000, 'x')).Said(),
              HasSubstr("422 justification required (at most 1000 bytes)"));
  EXPECT_THAT(a().Post(kRequestsRoute, ask + escapes(1500) + "\"}").Said(),
              HasSubstr("422 justification"));
  const std::string id = a().Post(kRequestsRoute, ask + escapes(499) + "\\u0000\"}").At("/id");
  EXPECT_EQ(Decide(a(), id, "deny", R"({"note":")" + escapes(1500) + "\"}").Said(),
            "422 note must have at most 1000 bytes");
  EXPECT_THAT(
      a().Post("/api/v1/toggles/hook/propose", R"({"reason":")" + escapes(3000) + "\"}").Said(),
      HasSubstr("422 reason"));
  for (const std::string& path : std::vector<std::string>{
           "requests/" + id + "/deny", "toggles/hook/propose", "experiments/opus-canary/status"}) {
    EXPECT_EQ(
        a().Post("/api/v1/" + path, R"({"note":")" + std::string(66'000, 'x') + "\"}", As(kCarol))
            .Said(),
        "400 the body is over 65536 bytes");
  }
}

TEST_P(TypedRequestTest, APullRequestKeepsTheWordsOfItsJustification) {
  StartWriters();
  const std::string words = "p95 < 200 ms and errors > 2 %";
  const std::string typed = words + "\r\none\vtwo <!-- halos-intent: x -->";
  ASSERT_EQ(Decide(a(), Ask(a(), kAlice, "ring-opt-in", "beta", typed).At("/id")).status, 200);
  EXPECT_THAT(forge->Pull(1, "body"),
              HasSubstr("```text\n" + words + "\none two <\u200D!-- halos-intent: x -->\n```\n"));
}

}  // namespace
}  // namespace plane
