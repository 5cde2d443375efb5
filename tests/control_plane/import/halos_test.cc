// Imports of Halos' data directories.

#include <filesystem>

#include "api/common/text_file.h"
#include "api/control/people/cookie.h"
#include "engine/backend/budgets.h"
#include "engine/base/bytes.h"
#include "tests/control_plane/import/fixture.h"

namespace plane {
namespace {

using testing::AllOf;
using testing::StartsWith;

constexpr char kExampleHead[] = "3cb17dbbf7fd909f891bfff06da96aeb2205484cc3ff255657a89077f0b5ba52";
constexpr char kOldestSegment[] = "source/audit-00000000000000000001.jsonl";

int StatusOfBobsLogin(const Replica& replica, std::int64_t nanos_after_epoch) {
  const std::string cookie =
      api::SealCookie({.user = "bob@example.com",
                       .groups = {},
                       .issued_nanos = 1792483260000000000 + nanos_after_epoch,
                       .expires_seconds = 9'000'000'000},
                      kSessionKey);
  return replica.Get("/api/v1/me", {{"Cookie", "halo_session=" + cookie}}).status;
}

// Puts the line in the place of each `$0`, and the line without its first brace in that of `$1`.
std::string WithLine(std::string text, const std::string& line) {
  for (auto at = text.find('$'); at != std::string::npos; at = text.find('$')) {
    text.replace(at, 2, line.substr(text[at + 1] == '0' ? 0 : 1));
  }
  return text;
}

TEST_P(ImportTest, GV25TheExampleIsCopiedOnceAndInForce) {
  WriteExample();
  const auto before = SourceFiles();
  ASSERT_EQ(Import(), std::string(R"(0 copied audit                          2
copied journal/devices                1
copied journal/requests               1
copied journal/session-revocations    1
copied journal/killswitch             1
copied journal/controller-state       1
copied journal/scim                   1
copied reports                        1
copied budget-buckets                 1
copied docs/audit-cursor              1
copied docs/rollout-state             1
copied revocations                    1
verified: counts match; audit chain verifies, head )") +
                          kExampleHead + "\n");
  EXPECT_THAT(Import(), AllOf(StartsWith("1 "), HasSubstr("target database is not empty")));
  EXPECT_THAT(Import({"--dry-run"}), HasSubstr("target database is not empty"));
  EXPECT_EQ(SourceFiles(), before);
  const engine::BudgetBucket bucket{"dev-daily",
                                    "user:alice@example.com",
                                    {1792454400'000'000},
                                    {1800662400'000'000},
                                    {2'500'000'000, 1200}};
  EXPECT_EQ(Must(OpenTarget()->budgets()->List(engine::Deadline::Infinite())), std::vector{bucket});
  EXPECT_THAT(Halo({"journal", "cat", "--stream", "documents"}),
              AllOf(HasSubstr("audit-cursor/siem"), HasSubstr("rollout-state/codex-2")));

  Start();
  EXPECT_EQ(a().Get("/api/v1/fleet/ring", Bearer("example-device-token")).At("/subject"), kAlice);
  EXPECT_THAT(a().Get("/api/v1/killswitch").body,
              AllOf(HasSubstr("exp-a"), HasSubstr("p95"), HasSubstr("2026-10-20T08:00:00Z")));
  EXPECT_EQ(StatusOfBobsLogin(a(), 0), 401);
  EXPECT_EQ(StatusOfBobsLogin(a(), 1), 200);
  EXPECT_THAT(a().Get("/api/v1/fleet").body, HasSubstr("lap-1"));
  Enroll();
  EXPECT_EQ(a().Get("/api/v1/audit").At("/entries/2/prev"), kExampleHead);
  ExpectVerified();
}

TEST_P(ImportTest, GV26ADamagedChainLeavesTheTargetEmpty) {
  for (const char* file : {kOldestSegment, "source/audit.jsonl"}) {
    WriteExample();
    Replace(file, "alice", "alicE");
    EXPECT_THAT(Import(), HasSubstr("source audit chain does not verify"));
  }
  WriteExample();
  WriteChain({kPlainEntry}, 2, kExampleHead);
  EXPECT_THAT(Import(), HasSubstr("source audit chain does not verify: prev of seq 2"));
  std::filesystem::remove(PathOf(kOldestSegment));
  EXPECT_THAT(
      Import(),
      HasSubstr("the source audit chain starts at seq 2, not 1: copy the archived segments back"));
  EXPECT_TRUE(IsTargetEmpty());
}

TEST_P(ImportTest, C38AChainOfTheGoServerKeepsItsHashes) {
  const std::string head = WriteChain(
      {R"("time":"2026-10-20T08:00:00.123456789Z","actor":"\u003c\u0026\u2028é","action":"\b")",
       R"("time":"2026-10-20T07:00:00Z","actor":"\u0008\u000c\u0000","action":"x")"});
  Replace("source/audit.jsonl", R"("actor":"\u003c)", R"( "actor": "<)");
  ASSERT_THAT(Import(), HasSubstr("head " + head));
  EXPECT_THAT(Halo({"audit", "verify"}), HasSubstr(head));
  Start();
  const Answer audit = a().Get("/api/v1/audit?since=0&limit=1");
  EXPECT_EQ(audit.At("/verified"), "true");
  EXPECT_EQ(audit.At("/head"), head);
  EXPECT_EQ(audit.At("/entries/0/actor"), "<&\u2028é");
}

TEST_P(ImportToFilesTest, LaterLinesWinExceptOverRevocations) {
  WriteExample();
  Append("devices.jsonl", R"({"id":"$D","hash":"0","revoked":true}
{"id":"$D","hash":"1","userID":"eve@example.com","createdAt":"$T","revoked":false})");
  Append("session-revocations.jsonl", R"({"user":"bob@example.com","at":5})");
  Append("killswitch.jsonl", R"({"experiment":"exp-a","killed":false}
{"experiment":"exp-a","killed":false})");
  Append("requests.jsonl", R"({"id":"r1","user":"a","kind":"model","item":"opus",)"
                           R"("justification":"x","status":"denied","decidedAt":"$T"})");
  Append("reports.jsonl", R"({"hostname":"lap-2","device":"$D"}
{"hostname":"lap-2","harnesses":{"codex":{"want":"1.2.3"}},"drift":null})");
  Append("credential-revocations.jsonl",
         R"({"Kind":"subject","Key":"agent:a","Epoch":4102444800,"Expires":"2100-01-01T01:01:00Z"}
{"Kind":"subject","Key":"agent:a","Epoch":7,"Expires":"$T"})");
  ASSERT_THAT(Import(), AllOf(testing::ContainsRegex("reports +2"), Not(HasSubstr("skipped"))));
  Start();
  EXPECT_THAT(a().Get("/api/v1/devices").body,
              AllOf(HasSubstr("eve@"), HasSubstr(R"("revoked":true)"), HasSubstr("2027-01-18T08")));
  EXPECT_EQ(StatusOfBobsLogin(a(), 0), 401);
  EXPECT_THAT(a().Get("/api/v1/killswitch").body,
              AllOf(HasSubstr(R"("version":3)"), Not(HasSubstr("exp-a"))));
  EXPECT_THAT(a().Get("/api/v1/requests").body, HasSubstr("denied"));
  EXPECT_THAT(a().Get("/api/v1/fleet").body, AllOf(HasSubstr("1.2.3"), Not(HasSubstr("lap-1"))));
  EXPECT_THAT(a().Get("/api/v1/revocations").body,
              HasSubstr(R"("revokedBefore":"2100-01-01T00:00:00Z")"));
}

TEST_P(ImportToFilesTest, ResetsAndDeletionsTakeEffect) {
  WriteExample();
  Append("controller-state.jsonl", R"({"experiment":"exp-ab","verdict":"killed","action":"hold"}
{"experiment":"exp-a","reset":true}
{"experiment":"exp-a","verdict":"rollback","action":"intent:pr","detail":"0a1b"})");
  Append("scim.jsonl", R"({"user":{"id":"gone","userName":"bob@example.com","active":true}}
{"group":{"id":"g1","displayName":"Eng","members":["u1","gone","u1"]}}
{"group":{"id":"gone","displayName":"Old"}}
{"delUser":"gone"}
{"delGroup":"gone"})");
  ASSERT_THAT(Import(), StartsWith("0 "));
  EXPECT_THAT(Halo({"journal", "cat", "--stream", "controller-state"}),
              AllOf(HasSubstr("action/exp-ab/killed/hold"), HasSubstr("exp-a/rollback/intent:pr"),
                    HasSubstr(engine::ToHex(R"("detail":"0a1b")")), Not(HasSubstr("promote"))));
  EXPECT_THAT(Halo({"journal", "cat", "--stream", "directory"}),
              AllOf(HasSubstr(kAlice), HasSubstr(R"(["u1"])"), Not(HasSubstr("gone"))));
}

TEST_P(ImportToFilesTest, TornAndForeignLinesAreCounted) {
  WriteExample();
  const std::vector<std::string> logs = {"audit",
                                         "devices",
                                         "requests",
                                         "session-revocations",
                                         "killswitch",
                                         "controller-state",
                                         "scim",
                                         "reports",
                                         "credential-revocations"};
  for (const std::string& log : logs) {
    Replace("source/" + log + ".jsonl", "{", "\xEF\xBB\xBF{");
    Append(log + ".jsonl", "[1]\r\n\r\n{\"other\":1}\r\n{\"seq\":3,\"ti");
  }
  Append("notes.txt", "Ask Alice.");
  Append("seen.json", R"([{"experiment":"exp-a","verdict":"continue","evaluatedAt":"$T"}])");
  const std::string report = Import();
  for (const std::string& log : logs) {
    EXPECT_THAT(report, HasSubstr("skipped 3 torn or undecodable lines in " + log + ".jsonl\n"));
  }
  EXPECT_THAT(report, AllOf(HasSubstr(kExampleHead), HasSubstr("ignored \"notes.txt\""),
                            HasSubstr("ignored \"seen.json\"")));
}

TEST_P(ImportToFilesTest, WhatCannotBeImportedIsNamed) {
  const struct {
    std::string file, from, to, message;
  } cases[] = {
      {"service-tokens.jsonl", "", "{}", "no line is a record"},
      {"shadow/pairs.jsonl.gz", "", "x", "cannot import shadow/pairs.jsonl.gz"},
      {"halo.db", "", "x", "both a Halo store and Halos'"},
      {"audit-00000000000000000001.jsonl", "{", "", "source audit chain does not verify"},
      {"audit.jsonl", R"("prev")", R"("redacted":true,"prev")", "entry 2 is marked as redacted"},
      {"budgets.json", ":1,", ":2,", "budgets.json: version 2 not supported"},
      {"budgets.json", "2.5", "-1", "is out of range"},
      {"rollouts/codex-2.json", R"("enter")", R"("halt")", "history hash chain does not verify"},
      {"audit-forward/siem.json", "}", "", "audit-forward/siem.json: invalid JSON"},
      {"scim.jsonl", "", R"({"user":{"id":"u2","userName":"Alice@example.com"}})", "twice"},
      {"killswitch.jsonl", "p95", std::string(1 << 20, 'x'), "is over 1 MiB"},
  };
  for (const auto& [file, from, to, message] : cases) {
    WriteExample();
    from.empty() ? Append(file, to) : Replace("source/" + file, from, to);
    EXPECT_THAT(Import(), AllOf(StartsWith("1 error: import: "), HasSubstr(message)));
    ASSERT_TRUE(IsTargetEmpty());
    EXPECT_FALSE(std::filesystem::exists(store->data_dir() + ".importing"));
  }
}

TEST_P(ImportToFilesTest, ALogThatAToolHasRewrittenIsNamed) {
  for (const std::string log : {"audit", "devices", "requests", "session-revocations", "killswitch",
                                "controller-state", "scim", "reports", "credential-revocations"}) {
    WriteExample();
    const std::string name = "source/" + log + ".jsonl";
    const std::string line = Must(api::ReadSecretFile(PathOf(name)));
    for (const auto& [text, message] :
         {std::pair<std::string, const char*>("{\n  $1\n$0\n", "one JSON object on each line"),
          {"[$0]\n$0\n", "one JSON object on each line"},
          {"$0,\n$0\n", "one JSON object on each line"},
          {"$0\n{\"a\":1,}\n", "one JSON object on each line"},
          {"$0$0\n$0\n", "one JSON object on each line"},
          {"\x1F\x8B\x08", "is compressed"},
          {"{\"records\":[$0]}\n", "no line is a record"}}) {
      Write(name, WithLine(text, line));
      EXPECT_THAT(Import(), AllOf(StartsWith("1 error: import: " + log), HasSubstr(message)));
      ASSERT_TRUE(IsTargetEmpty());
    }
  }
}

TEST_P(ImportToFilesTest, WhatACrashLeavesInALogIsSkipped) {
  WriteExample();
  Append("killswitch.jsonl", R"({"experiment":"b","ki{"experiment":"c","killed":true})");
  Append("killswitch.jsonl", std::string(4, '\0') + "\n{");
  EXPECT_THAT(Import(), AllOf(StartsWith("0 "), HasSubstr("skipped 3 torn")));
}

TEST_P(ImportToFilesTest, AFolderWithoutDataIsRefused) {
  std::filesystem::create_directories(PathOf("source"));
  EXPECT_THAT(Import(), AllOf(StartsWith("1 "), HasSubstr("neither halo.db nor a file of Halos")));
  Append("policy.yaml", "kind: Org");
  EXPECT_THAT(Import(), AllOf(StartsWith("1 "), HasSubstr("neither halo.db nor a file of Halos")));
  Append("data/killswitch.jsonl", "");
  EXPECT_THAT(Import(), HasSubstr("did you mean " + PathOf("source/data") + "?"));
  EXPECT_TRUE(IsTargetEmpty());
}

TEST_P(ImportToFilesTest, RetentionIsNotCalledTampering) {
  WriteChain(
      {kPlainEntry, R"("time":"2026-10-20T08:00:00Z","actor":"a","action":"audit.retention",)"
                    R"("details":{"hash":")" +
                        std::string(kExampleHead) + R"(","seq":"2"})"},
      3, kExampleHead);
  EXPECT_THAT(Import(), HasSubstr("starts at seq 3, not 1: retention removed"));
}

}  // namespace
}  // namespace plane
