// What the policy routes answer.

#include <filesystem>

#include <absl/strings/str_format.h>

#include "tests/control_plane/policy/helpers.h"

namespace plane {
namespace {

class AssignmentTest : public Plane {
 protected:
  Answer Whoami(const std::string& name) {
    return a().Get("/api/v1/whoami?user=" + name + "@example.com");
  }
  std::string IsOnFor(const std::string& name) {
    return a()
        .Get("/api/v1/toggles/github-mcp?user=" + name + "@example.com")
        .At("/preview/decision/on");
  }
  // Expects a user to be just outside `bucket` hundredths of a percent, and inside one more.
  void ExpectBucket(const std::string& share, int bucket, const std::function<bool()>& is_inside) {
    for (const int buckets : {bucket, bucket + 1}) {
      const std::string edge = absl::StrFormat("percent: %.2f}", buckets / 100.0);
      Replace("policy/policy.yaml", share, edge);
      EXPECT_EQ(is_inside(), buckets > bucket) << edge;
      Replace("policy/policy.yaml", edge, share);
    }
  }
};
ON_BOTH_STORES(AssignmentTest);

TEST_P(AssignmentTest, M05RingAndToggleBucketsMatchTheVectors) {
  Start();
  using Buckets = std::map<std::string, int>;
  for (const auto& user : Buckets{{kAlice, 4417},
                                  {"bob@example.com", 7059},
                                  {kCarol, 387},
                                  {"Alice@example.com", 8480},
                                  {"zo%C3%AB@example.com", 4230},
                                  {"dev@acme.example", 1904}}) {
    ExpectBucket("percent: 5}", user.second, [&] {
      return a().Get("/api/v1/whoami?user=" + user.first).At("/ring") == "canary";
    });
  }
  for (const auto& user :
       Buckets{{"alice", 3604}, {"bob", 8142}, {"carol", 9617}, {"zo%C3%AB", 822}}) {
    ExpectBucket("percent: 50}", user.second, [&] { return IsOnFor(user.first) == "true"; });
  }
}

TEST_P(AssignmentTest, M05SlicesAndVariantsMatchTheVectors) {
  Write("policy/z.yaml",
        Document("Ring", "early", "order: 1\nprofile: base\nmembership: {percent: 25}") +
            Document("Experiment", "thirds",
                     "status: running\nrings: [canary, ga]\nvariants: [{name: first, weight: 1}, "
                     "{name: second, weight: 1}, {name: third, weight: 1}]"));
  Replace("policy/policy.yaml", "[team, canary, ga]", "[canary, early, ga]");
  Start();
  const auto expect = [this](const char* pointer, const char* value,
                             const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      EXPECT_EQ(Whoami(name).At(pointer), value) << name;
    }
  };
  expect("/ring", "canary", {"u18003", "u9973"});
  expect("/ring", "early", {"u15565", "u289"});
  expect("/ring", "ga", {"u12171", "u12390"});
  expect("/assignments/0/variant", "control", {"alice", "bob", "carol", "u5878"});
  expect("/assignments/0/variant", "treatment", {"zo%C3%AB", "u664"});
  expect("/assignments/1/variant", "first", {"alice", "bob"});
  expect("/assignments/1/variant", "second", {"carol"});
  expect("/assignments/1", R"({"experiment":"thirds","status":"running"})", {"u289"});
}

TEST_P(AssignmentTest, M24ZeroPercentIsNobodyAndNoPercentIsEverybody) {
  Replace("policy/policy.yaml", "percent: 50", "percent: 0");
  Start();
  for (const char* name : {"alice", "bob", "carol", "zo%C3%AB"}) {
    EXPECT_EQ(IsOnFor(name), "false");
  }
  EXPECT_EQ(a().Get("/api/v1/toggles").At("/toggles/0/rules/0/percent"), "0");
  Replace("policy/policy.yaml", ", percent: 0", "");
  EXPECT_EQ(IsOnFor("carol"), "true");
}

TEST_P(AssignmentTest, AToggleShowsItsKillAndItsOwnNewestHistoryOnEveryReplica) {
  Replace("policy/policy.yaml", "name: opus-canary", "name: github-mcp");
  StartTwo();
  const std::string path = "/api/v1/toggles/github-mcp";
  for (int i = 0; i < 51; ++i) {
    ASSERT_EQ(a().Post(path + (i % 2 ? "/unkill" : "/kill"), R"({"reason":"leak"})").status, 200);
  }
  const std::string newest = a().Get("/api/v1/audit?limit=1").At("/entries/0");
  ASSERT_EQ(a().Post("/api/v1/experiments/github-mcp/kill", R"({"reason":"x"})").status, 200);
  const Answer toggle = b().Get(path + "?user=alice@example.com");
  EXPECT_EQ(toggle.Count("/history"), 50);
  EXPECT_EQ(toggle.At("/history/0/seq"), "2");
  EXPECT_EQ(toggle.At("/history/49"), newest);
  EXPECT_EQ(toggle.At("/toggle/kill/reason"), "leak");
  EXPECT_EQ(toggle.At("/preview/decision/on"), "false");
  EXPECT_EQ(toggle.At("/preview/decision/killed"), "true");
  EXPECT_EQ(b().Get("/api/v1/toggles").At("/toggles/0/kill/by"), "ops");
  EXPECT_EQ(b().Get("/api/v1/toggles").At("/killEnabled"), "true");
}

class PolicyRoutesTest : public Plane {};
ON_STORES(PolicyRoutesTest, "Files");

TEST_P(PolicyRoutesTest, WhoamiShowsRingProfileAndVariants) {
  Start();
  EXPECT_EQ(a().Get("/api/v1/whoami?user=bob@example.com&groups=x,+platform").body,
            R"({"user":"bob@example.com","groups":["platform","x"],"ring":"team","profile":"base",)"
            R"("assignments":[{"experiment":"opus-canary","status":"running","variant":"control",)"
            R"("control":true}]})");
  EXPECT_EQ(a().Get("/api/v1/whoami").status, 400);
  EXPECT_EQ(a().Get("/api/v1/whoami?user=" + std::string(256, 'a')).status, 200);
  EXPECT_EQ(a().Get("/api/v1/whoami?user=" + std::string(257, 'a')).status, 400);
  EXPECT_EQ(a().Get("/api/v1/whoami?user=a", {}).status, 401);
  Replace("policy/policy.yaml", "default: true", "optIn: true");
  EXPECT_EQ(a().Get("/api/v1/whoami?user=bob@example.com").At("/ring"), "");
}

TEST_P(PolicyRoutesTest, ADeveloperSeesOnlyTheirOwnAssignment) {
  flags["dev-insecure-user"] = kCarol;
  Start();
  EXPECT_EQ(a().Get("/api/v1/whoami?user=Carol@Example.com&groups=platform", {}).At("/ring"),
            "canary");
  EXPECT_THAT(a().Get("/api/v1/harnesses", {}).At("/claude-code"), HasSubstr("version-pin"));
  for (const std::string route :
       {"whoami?user=bob@example.com", "policy", "experiments", "experiments/a", "rollouts",
        "rollouts/a", "toggles", "toggles/a"}) {
    EXPECT_EQ(a().Get("/api/v1/" + route, {}).Said(), "403 read permission required") << route;
  }
}

TEST_P(PolicyRoutesTest, ThePolicyMasksSecretsAndNamesBrokenRings) {
  Write(
      "policy/z.yaml",
      Document("Profile", "child",
               "extends: base\nenv: {KEY: hunter2}\n"
               "mcp: {servers: [{name: m, url: 'https://m.example.com', headers: {A: hunter2}}]}\n"
               "harnesses: {codex: {overrides: {theme: dark, key: sk-hunter2" +
                   std::string(30, 'x') + "}}}") +
          Document("Profile", "loop", "extends: loop") +
          Document("Ring", "child", "order: 3\nprofile: child") +
          Document("Ring", "loop", "order: 4\nprofile: loop") +
          Document("Ring", "lost", "order: 5\nprofile: lost"));
  Start();
  const Answer policy = a().Get("/api/v1/policy");
  EXPECT_THAT(policy.body, Not(HasSubstr("hunter2")));
  EXPECT_EQ(policy.At("/rings/3/resolved/env/KEY"), "***");
  EXPECT_EQ(policy.At("/rings/3/resolved/harnesses/codex/overrides/theme"), "dark");
  EXPECT_EQ(policy.At("/rings/3/resolved/models/default"), "default");
  EXPECT_THAT(policy.At("/rings/4/error"), HasSubstr("loop"));
  EXPECT_THAT(policy.At("/rings/5/error"), HasSubstr("lost"));
  EXPECT_EQ(policy.At("/experiments"), a().Get("/api/v1/experiments").At(""));
  EXPECT_EQ(policy.At("/experiments/0"), a().Get("/api/v1/experiments/opus-canary").At(""));
  EXPECT_EQ(policy.At("/experiments/0/stopping/alpha"), "0.05");
  for (const std::string kind : {"experiment", "rollout", "toggle"}) {
    EXPECT_EQ(a().Get("/api/v1/" + kind + "s/none").Said(), "404 " + kind + " not found");
  }
}

TEST_P(PolicyRoutesTest, AToggleShowsOnlyTheNamesOfItsPayload) {
  Write("policy/z.yaml", Document("Toggle", "old", R"(expires: 2020-01-01
rules: [{rings: [team]}]
traffic: {routes: {large: {targets: [{upstream: main, model: a}, {upstream: main, model: b}]}}}
client:
  harnesses:
    codex:
      mcpServers: [{name: docs, url: "https://example.com/hunter2"}]
      hooks: [{event: Stop, command: hunter2}]
      env: {B: hunter2, A: hunter2})"));
  flags.erase("killswitch-key-file");
  Start();
  EXPECT_EQ(a().Get("/api/v1/toggles").At("/killEnabled"), "false");
  const Answer toggle = a().Get("/api/v1/toggles/old?user=bob@example.com&ring=team");
  EXPECT_EQ(toggle.At("/toggle/payload"),
            R"({"harnesses":{"codex":{"env":["A","B"],"hooks":["Stop"],"mcpServers":["docs"]}},)"
            R"("routes":{"large":"main/a, main/b"}})");
  EXPECT_EQ(toggle.At("/toggle/stale"), "true");
  EXPECT_EQ(toggle.At("/preview/decision/rule"), "0");
  EXPECT_EQ(a().Get("/api/v1/toggles/old?user=b&groups=platform").At("/preview/subject"),
            R"({"groups":["platform"],"id":"b","ring":"team"})");
  EXPECT_EQ(a().Get("/api/v1/toggles/old").At("/preview"), "<absent>");
  EXPECT_EQ(a().Get("/api/v1/toggles/old?user=b&ring=none").Said(), "422 unknown ring none");
}

TEST_P(PolicyRoutesTest, ATimelineAddsUpTheBakes) {
  Write("policy/z.yaml", Document("Rollout", "next", R"(axis: client
experiment: opus-canary
step: few
change: {release: "sha256:0123456789abcdef"}
steps:
  - name: few
    strategy: canary
    percent: 5
    bake: 36h
    minSamples: 200
    gates:
      guardrails: [{metric: halo.errors, direction: decrease, maxRegression: 0.07}]
      approval: true
  - {name: all, strategy: progressive, ring: ga, bake: 14d, onFailure: pause})"));
  Start();
  const Answer rollout = a().Get("/api/v1/rollouts/next");
  EXPECT_EQ(rollout.At("/timeline/steps"),
            R"([{"bake":"36h","earliestStart":"T+0","exposure":"5% of team,canary,ga get the )"
            R"(treatment","gates":["errors<=7%","approval"],"index":0,"live":true,)"
            R"("minSamples":200,"name":"few","onFailure":"rollback","percent":5,)"
            R"("ring":"team,canary,ga","strategy":"canary"},)"
            R"({"bake":"14d","earliestStart":"T+1d12h","exposure":"ga gets release )"
            R"(sha256:0123456789ab","gates":[],"index":1,"name":"all","onFailure":"pause",)"
            R"("percent":100,"ring":"ga","strategy":"progressive"}])");
  EXPECT_EQ(rollout.At("/timeline/minDuration"), "15d12h");
  EXPECT_EQ(rollout.At("/timeline/status"), "draft");
  const Answer list = a().Get("/api/v1/rollouts");
  EXPECT_EQ(list.At("/0/rollout"), rollout.At("/rollout"));
  EXPECT_EQ(list.At("/0/timeline"), rollout.At("/timeline"));
}

TEST_P(PolicyRoutesTest, RealPoliciesFitTheOpenApiDocument) {
  const std::filesystem::path policies = HALO_SOURCE_ROOT "/../shared/data/policies";
  if (!exists(policies)) {
    GTEST_SKIP() << policies << " is missing";
  }
  for (const char* name : {"acme-corp", "codex-heavy", "direct-anthropic", "simple"}) {
    flags["policy-dir"] = policies / name;
    Start();
    for (const std::string route : {"policy", "experiments", "rollouts", "toggles"}) {
      EXPECT_EQ(a().Get("/api/v1/" + route).Said(), "200") << name << " " << route;
    }
  }
}

}  // namespace
}  // namespace plane
