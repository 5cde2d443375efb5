// Imports of what is under way at Halos: approvals, and CI tokens that have not expired.

#include <absl/strings/str_format.h>

#include "tests/control_plane/import/fixture.h"
#include "tests/support/key_server.h"
#include "tests/support/token_key.h"

namespace plane {
namespace {

TEST_P(ImportToFilesTest, AnApprovalEitherCountsOrIsLeftOutAndCounted) {
  const auto add = [this](const char* id, const char* kind, const char* status) {
    Append("requests.jsonl",
           absl::StrFormat(R"({"id":"%s","user":"alice@example.com","kind":"%s","item":"large",)"
                           R"("justification":"x","target":{"units":["bank"]},)"
                           R"("ring":"ga","status":"%s","createdAt":"$T","approvals":[)"
                           R"({"by":"bo@example.com","groups":["approvers"],"at":"$T"}]})",
                           id, kind, status));
  };
  add("r1", "model", "pending");
  add("r2", "mcp-server", "pending");
  add("r3", "mcp-server", "pending");
  add("r3", "mcp-server", "approved");
  Append("approvals.jsonl", R"({"key":"codex-2/1/a","by":"bo@example.com","at":"$T"})");
  EXPECT_THAT(Import(), testing::AllOf(HasSubstr("left out 1 approvals in requests.jsonl"),
                                       HasSubstr("left out 1 approvals in approvals.jsonl"),
                                       Not(HasSubstr("rollout-approvals"))));
  Replace("policy/halos.yaml", "org: acme\n",
          "org: acme\ngovernance: {approvals: [{name: two, quorum: 2, groups: [approvers]}]}\n");
  Start();
  const Answer list = a().Get("/api/v1/requests");
  std::map<std::string, std::string> shown;
  for (const api::JsonValue& request : list.json.as_array()) {
    const Answer one{{}, request};
    shown[one.At("/id")] = one.At("/approvals/0/by") + " " + one.At("/quorum/rules/0/have");
  }
  EXPECT_EQ(shown["r1"], "bo@example.com 1");
  EXPECT_EQ(shown["r2"], "<absent> 0");
  EXPECT_EQ(shown["r3"], "bo@example.com <absent>");
  EXPECT_EQ(list.At("/0/target/units/0"), "bank");
  const Answer second =
      a().Post("/api/v1/requests/r1/approve", "", Session("cy@example.com", {"approvers"}));
  EXPECT_EQ(second.At("/status"), "approved") << second.body;
  // The approvals of Halo itself survive an export, which reads its files back as an import does.
  EXPECT_EQ(
      a().Post("/api/v1/requests/r2/approve", "", Session("cy@example.com", {"approvers"})).status,
      202);
  Must(a().server->Stop());
  EXPECT_THAT(Server("export", {"--to-data-dir", PathOf("out")}, {"--format", "jsonl"}),
              testing::StartsWith("0 "));
}

TEST_P(ImportToFilesTest, ACiTokenThatHalosHasExchangedIsNotExchangedAgain) {
  const auto key = support::TokenKey::Make("ES256", "first");
  const support::KeyServer issuer(support::KeySetText({&key}));
  const std::int64_t last = engine::SystemClock().Now().micros / 1'000'000 - 10;
  const auto exchanged = [&](std::int64_t seconds, const char* jti) {
    return absl::StrFormat(
        R"("time":"%s","actor":"workload:ci","action":"workload.token.exchange",)"
        R"("details":{"issuer":"%s","jti":"%s"})",
        engine::FormatTimestamp({seconds * 1'000'000}), issuer.issuer(), jti);
  };
  WriteChain({exchanged(last - 1000, "old"), exchanged(last - 200, "ahead"), exchanged(last, "z")});
  EXPECT_THAT(Import(), HasSubstr("will not exchange a CI token that was issued by"));
  flags["workload-key-file"] = Write("workload.pem", PrivateKeyPem("workload"));
  Replace("policy/halos.yaml", "org: acme\n",
          "org: acme\nworkloads:\n  audience: halo\n  issuers: [{name: ci, url: '" +
              issuer.issuer() + "', tenantClaim: repo, allowReuse: false}]\n" +
              "  rules: [{name: all, issuer: ci, match: {repo: app}, subject: 'workload:ci'}]\n");
  Start();
  const auto exchange = [&](const char* jti, std::int64_t issued_at) {
    const std::string token = key.Token(absl::StrFormat(
        R"({"iss":"%s","aud":"halo","sub":"job","repo":"app","jti":"%s","iat":%d,"exp":%d})",
        issuer.issuer(), jti, issued_at, last + 900));
    const Answer answer =
        a().Post("/oauth/token",
                 "grant_type=urn:ietf:params:oauth:grant-type:token-exchange&subject_token_type="
                 "urn:ietf:params:oauth:token-type:jwt&subject_token=" +
                     token,
                 {{"Content-Type", "application/x-www-form-urlencoded"}});
    return answer.status == 200 ? "issued" : answer.At("/error_description");
  };
  EXPECT_THAT(exchange("old", last - 1000), HasSubstr("exchanged at Halos"));
  EXPECT_THAT(exchange("z", last), HasSubstr("exchanged at Halos"));
  EXPECT_THAT(exchange("ahead", last + 100), HasSubstr("exchanged at Halos"));
  EXPECT_EQ(exchange("new", last + 1), "issued");
  Replace("policy/halos.yaml", "allowReuse: false", "allowReuse: true");
  EXPECT_EQ(exchange("z", last), "issued");
}

}  // namespace
}  // namespace plane
