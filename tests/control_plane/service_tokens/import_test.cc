// Service tokens come from Halos, and go back there.

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "api/identity/base64.h"
#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "tests/control_plane/service_tokens/fixture.h"

namespace plane::service_token_cases {
namespace {

constexpr char kImport[] = R"("$SERVER" import "$@" )";
constexpr char kFarAway[] = "2099-01-01T00:00:00Z";

std::string HalosToken(int number) {
  return absl::StrFormat("halo_sat_%016x%s", number, std::string(64, 'a'));
}

std::string HalosRecord(const std::string& members) {
  return R"({"name":"ci","createdBy":"bob","createdAt":"2026-10-20T08:00:00.123456789Z",)" +
         members + "}";
}

std::string HalosLine(int number, const std::string& members, bool is_revoked = false,
                      const std::string& expires = kFarAway) {
  const std::string token = HalosToken(number);
  return absl::StrFormat(R"({"ID":"%s","Hash":"%s","Expires":"%s","Revoked":%s,"Record":"%s"})",
                         IdOf(token), api::EncodeBase64(engine::Sha256Of(token)), expires,
                         is_revoked ? "true" : "false", api::EncodeBase64(HalosRecord(members))) +
         "\n";
}

constexpr char kViewer[] = R"("role":"viewer")";

TEST_P(ServiceTokenTest, TheTokensOfHalosComeAlongAndGoBack) {
  Write("old/service-tokens.jsonl",
        HalosLine(1, R"("role":"operator","owner":"team")") + HalosLine(2, kViewer) +
            HalosLine(2, R"("role":"viewer","revokedBy":"bob","revokeReason":"gone")", true) +
            HalosLine(2, kViewer) +
            HalosLine(3, R"("role":"","scopedRole":"admin","scope":{"rings":["ga"]})") +
            HalosLine(4, R"("role":"admin","scope":{"rings":["ga"]})") +
            HalosLine(5, R"("role":"admin","scope":["ga"])") + HalosLine(6, kViewer) +
            HalosLine(6, "torn", true) + HalosLine(7, kViewer, false, "2020-01-01T00:00:00Z") +
            R"({"ID":"00000000000)");
  EXPECT_THAT(Shell(std::string(kImport) + "--from-data-dir old"),
              testing::ContainsRegex("^0 .*copied service-tokens +7\n"));
  Start();
  const auto expect_the_same_answers = [this] {
    EXPECT_EQ(a().Get("/api/v1/me", Bearer(HalosToken(1))).At("/roles"), R"(["operator"])");
    EXPECT_EQ(SaidTo(HalosToken(2)), kRevoked);
    for (const int scoped : {3, 4, 5}) {
      EXPECT_THAT(SaidTo(HalosToken(scoped)), StartsWith("401 the service token has a scope"));
    }
    EXPECT_EQ(SaidTo(HalosToken(6)), kRevoked);
    EXPECT_EQ(SaidTo(HalosToken(7)), "401 the service token has expired");
  };
  expect_the_same_answers();
  const std::string list = a().Get(kTokens).body;
  EXPECT_THAT(list, AllOf(HasSubstr(R"("role":"admin","scope":{"rings":["ga"]})"),
                          HasSubstr(R"("revokeReason":"gone")"), HasSubstr(R"("owner":"team")")));
  EXPECT_THAT(Shell("halo tokens"), HasSubstr("unusable"));

  Must(a().server->Stop());
  ASSERT_THAT(Shell(R"("$SERVER" export "$@" --to-data-dir back --format jsonl &&
                       sed -n '3s/.*"Record":"\([^"]*\).*/\1/p' back/service-tokens.jsonl |
                       base64 -d)"),
              HasSubstr(R"("role":"","scope":{"rings":["ga"]},"scopedRole":"admin")"));
  // The entry about the policy keeps the audit from being imported again.
  ASSERT_THAT(Shell("rm -rf back/audit.jsonl " + store->data_dir() + " && " + kImport +
                    "--from-data-dir back"),
              StartsWith("0 "));
  Start();
  expect_the_same_answers();
  EXPECT_EQ(a().Get(kTokens).body, list);
}

TEST_P(ServiceTokenReplicasTest, TheTokensInTheDatabaseOfHalosComeAlong) {
  const std::string url = Must(support::SharedCluster().CreateDatabase("halos_tokens"));
  std::string sql =
      Must(api::ReadTextFile(HALO_SOURCE_ROOT "/tests/control_plane/import/halos_schema.sql"));
  for (const int number : {1, 2}) {
    const std::string token = HalosToken(number);
    absl::StrAppendFormat(
        &sql, "insert into halo_service_tokens values ('%s', sha256('%s'), '%s', %d = 2, '%s');",
        IdOf(token), token, kFarAway, number, HalosRecord(kViewer));
  }
  Must(support::Sql(url, sql));
  EXPECT_THAT(Shell(std::string(kImport) + "--from-halos-url-file " + Write("from", url)),
              testing::ContainsRegex("^0 .*copied service-tokens +2\n"));
  Start();
  EXPECT_EQ(SaidTo(HalosToken(1)), "200");
  EXPECT_EQ(SaidTo(HalosToken(2)), kRevoked);
}

TEST_P(ServiceTokenTest, LiveAndDeadTokensAreBounded) {
  std::string lines = HalosLine(0, kViewer, false, "2019-01-01T00:00:00Z");
  for (int number = 1; number < 2000; ++number) {
    lines += HalosLine(number, kViewer, false, number < 1000 ? kFarAway : "2020-01-01T00:00:00Z");
  }
  Write("old/service-tokens.jsonl", lines);
  ASSERT_THAT(Shell(std::string(kImport) + "--from-data-dir old"), StartsWith("0 "));
  Start();
  const std::string last = Make("viewer");
  EXPECT_THAT(Order("more", "viewer").Said(), StartsWith("409 1000 service tokens are active"));
  Revoke(last);
  EXPECT_EQ(Order("more", "viewer").status, 201);
  EXPECT_EQ(a().Get(kTokens).Count("/tokens"), 2000);
  EXPECT_EQ(SaidTo(HalosToken(0)), "401 invalid service token");
  EXPECT_EQ(SaidTo(HalosToken(1)), "200");
  EXPECT_EQ(SaidTo(last), kRevoked);
}

}  // namespace
}  // namespace plane::service_token_cases
