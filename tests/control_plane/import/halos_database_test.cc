// Imports of the database of Halos' own server.

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "api/import/lines.h"
#include "engine/base/bytes.h"
#include "tests/control_plane/import/fixture.h"
#include "tests/control_plane/import/redacted_chain.h"
#include "tests/support/session.h"

namespace plane {
namespace {

using testing::AllOf;
using testing::StartsWith;

// It turns the lines of the table `files` into Halos' rows.
constexpr char kRowsOfHalosFiles[] = R"sql(
insert into halo_audit select (doc ->> 'seq')::int, line from files where name like 'audit%.jsonl';
update halo_audit_head set (seq, hash) = (select (doc ->> 'seq')::int, doc ->> 'hash' from files
  where name = 'audit.jsonl' order by id desc limit 1);
insert into halo_journal (stream, body) select split_part(name, '.', 1), line from files
  where name ~ '^(devices|requests|session|killswitch|controller|scim|approvals)' order by id;
insert into halo_reports select 'lap-1', line, now() from files where name = 'reports.jsonl';
insert into halo_docs select 'audit-cursor', 'siem', line from files where name like 'audit-f%';
insert into halo_docs select 'rollout-state', 'codex-2', line from files where name like 'roll%';
insert into halo_revocations
  select doc ->> 'Kind', doc ->> 'Key', (doc ->> 'Epoch')::int, (doc ->> 'Expires')::timestamptz,
    decode(doc ->> 'Record', 'base64') from files where name like 'credential%';
insert into halo_budget_buckets
  values ('dev-daily', 'user:alice@example.com', 1792454400, 2.5, 1200);
insert into halo_docs values ('verdict', 'exp-a', '{}');
insert into halo_kv values ('enroll', 'a'), ('enroll', 'b');
)sql";

class HalosDatabase : public Importing {
 protected:
  // Fills a database with what the source's files hold.
  void FillFromFiles() {
    url = Must(support::SharedCluster().CreateDatabase("halos"));
    std::string sql =
        Must(api::ReadTextFile(HALO_SOURCE_ROOT "/tests/control_plane/import/halos_schema.sql")) +
        "create temporary table files (id serial, name text, line bytea, doc json);";
    for (const auto& file : SourceFiles()) {
      const std::string name = file.first.substr(PathOf("source/").size());
      const auto insert = [&](std::string_view line) {
        absl::StrAppendFormat(&sql, "insert into files values (default, '%s', '\\x%s');", name,
                              engine::ToHex(line));
        return absl::OkStatus();
      };
      if (name.find('.') != std::string::npos) {
        Must(api::importing::ForEachLine(file.first, insert));
      }
    }
    Run(sql + "update files set doc = convert_from(line, 'UTF8')::json;" + kRowsOfHalosFiles);
  }

  void Run(const std::string& sql) const { Must(support::Sql(url, sql)); }

  // The role may only read.
  std::string ImportTables(const std::vector<std::string>& more = {}) const {
    Must(support::SharedCluster().CreateRole("reader"));
    Run("grant select on all tables in schema public to reader");
    return Server("import",
                  {"--from-halos-url-file", Write("from", support::WithRole(url, "reader"))}, more);
  }

  std::string url;
};

class HalosDatabaseTest : public HalosDatabase {};
class HalosDatabaseToFilesTest : public HalosDatabase {};
ON_BOTH_STORES(HalosDatabaseTest);
ON_STORES(HalosDatabaseToFilesTest, "Files");

TEST_P(HalosDatabaseTest, TheRowsGiveTheSameStateAsTheFiles) {
  WriteExample();
  // The order of these rows is not that of their ids as text, and they fill more than one page.
  WriteChain(std::vector<std::string>(300, kPlainEntry), 2,
             "808376ddd7c11e3c0bb24d32c59aef2f267bd35751d6b9b5b5b0372aabbbd09b");
  for (int i = 0; i < 300; ++i) {
    Append("killswitch.jsonl", absl::StrFormat(R"({"experiment":"exp-b","killed":%s,"at":"$T"})",
                                               i == 299 ? "false" : "true"));
  }
  Append("approvals.jsonl", R"({"key":"codex-2/1/a","by":"alice@example.com","at":"$T"})");
  FillFromFiles();
  const std::string of_files = Import({"--dry-run", "--output", "json"});
  const std::string of_rows = ImportTables({"--output", "json"});
  ASSERT_THAT(of_rows, StartsWith("0 "));
  for (const char* member : {"copied", "head", "digests", "skipped"}) {
    EXPECT_EQ(api::ParseJson(of_rows.substr(2)).value.value().at(member),
              api::ParseJson(of_files.substr(2)).value.value().at(member));
  }
  EXPECT_THAT(of_rows, AllOf(HasSubstr("approvals in halo_journal/approvals"),
                             HasSubstr("rows of halo_kv"), HasSubstr("rows of halo_docs/verdict")));
  EXPECT_THAT(ImportTables(), AllOf(StartsWith("1 "), HasSubstr("not empty")));
  Write("policy/faulty.yaml", "{apiVersion: halos.dev/v1, kind: Ring, name: faulty}");
  EXPECT_THAT([this] { Start(); },
              testing::ThrowsMessage<std::runtime_error>(HasSubstr("comes from Halos")));
  Write("policy/faulty.yaml", "");
  Start();
  EXPECT_THAT(a().Get("/api/v1/killswitch").body,
              AllOf(HasSubstr("exp-a"), Not(HasSubstr("exp-b"))));
  EXPECT_EQ(a().Get("/api/v1/fleet/ring", Bearer("example-device-token")).At("/subject"), kAlice);
  ExpectVerified();
}

TEST_P(HalosDatabaseToFilesTest, ARedactedRowCountsOnlyAsItWasVouchedFor) {
  RedactedChain chain;
  chain.Add({.actor = "Ann", .action = "login"});
  chain.Vouch(chain.Redact(1, "Ann", "erased-1"));
  Write("source/audit.jsonl", chain.Text());
  FillFromFiles();
  EXPECT_THAT(ImportTables({"--dry-run"}), AllOf(StartsWith("0 "), HasSubstr("redacted 1 audit")));
  Run("update halo_audit set entry = convert_to(replace(convert_from(entry, 'UTF8'), 'login', "
      "'logout'), 'UTF8')");
  EXPECT_THAT(ImportTables(), HasSubstr("entry 1 is marked as redacted"));
}

TEST_P(HalosDatabaseToFilesTest, WhatCannotBeImportedIsNamed) {
  WriteExample();
  for (const auto& [damage, message] :
       {std::pair("delete from halo_audit where seq = 2", "halo_audit_head names another entry"),
        {"delete from halo_audit where seq = 1", "restore the older rows of halo_audit"},
        {"update halo_audit set entry = overlay(entry placing '9' from 20)", "row 1: source audit"},
        {"create table halo_news as select 1", "cannot import halo_news;"},
        {"insert into halo_journal values (99, 'it''s new')",
         "cannot import halo_journal/it's new"},
        {"insert into halo_docs values ('freeze', 'now', '')", "cannot import halo_docs/freeze"},
        {"update halo_journal set body = '{}' where stream = 'killswitch'", "no line is a record"},
        {"update halo_budget_buckets set usd = -1", "is out of range"},
        {"drop table halo_audit_head", "no database of Halos"}}) {
    FillFromFiles();
    Run(damage);
    EXPECT_THAT(ImportTables(), AllOf(StartsWith("1 "), HasSubstr(message)));
    ASSERT_TRUE(IsTargetEmpty());
  }
}

TEST_P(HalosDatabaseToFilesTest, ASourceWithOtherSessionsIsRefused) {
  WriteExample();
  FillFromFiles();
  support::Session halos(url);
  ASSERT_TRUE(halos.Run("table halo_audit_head").ok);
  EXPECT_THAT(ImportTables(), AllOf(StartsWith("1 "), HasSubstr("other sessions")));
  EXPECT_TRUE(IsTargetEmpty());
}

TEST_P(HalosDatabaseToFilesTest, HaloDoesNotMoveIntoTheSameDatabase) {
  WriteExample();
  FillFromFiles();
  const std::string program = support::Program("halo-server");
  const std::string same = "--database-url-file=" + Write("same", url);
  for (const std::string& outcome :
       {Outcome(
            {{program, "import", "--from-halos-url-file", PathOf("same"), same, "--auto-migrate"}}),
        Outcome({{program, "migrate", "--new-store", same}}),
        Outcome({{program, "serve", "--listen=127.0.0.1:0", same, "--auto-migrate"}})}) {
    EXPECT_THAT(outcome, AllOf(StartsWith("1 "), HasSubstr("has the tables of Halos' own server")));
  }
  // The first schema of Halos lacks these.
  Run("drop table halo_budget_buckets, halo_revocations, halo_service_tokens");
  EXPECT_THAT(ImportTables(), StartsWith("0 copied audit"));
}

TEST_P(HalosDatabaseToFilesTest, ErasedDevicesAndRequestsStayRemoved) {
  Append("devices.jsonl", R"({"erase":["$D","compacted"]})");
  ASSERT_THAT(Import({"--dry-run"}), StartsWith("0 "));
  Append("devices.jsonl", R"({"id":"a","hash":"ab","createdAt":"yesterday"})");
  EXPECT_THAT(Import({"--dry-run"}), HasSubstr("no line is a record"));
  WriteExample();
  Append("devices.jsonl", R"({"erase":["$D","late"]})");
  Append("devices.jsonl", R"({"id":"late","hash":"cd","userID":"alice@example.com"})");
  Append("devices.jsonl", R"({"id":"kept","hash":"ab","userID":"bob","createdAt":"$T"})");
  Append("requests.jsonl", R"({"erase":["r1"]})");
  FillFromFiles();
  Append("devices.jsonl", R"({"erase":"kept"})");
  EXPECT_THAT(Import(), AllOf(StartsWith("1 "), HasSubstr("erase")));
  ASSERT_THAT(ImportTables(), AllOf(StartsWith("0 "), Not(HasSubstr("skipped"))));
  EXPECT_THAT(Halo({"journal", "cat", "--stream", "devices"}),
              AllOf(HasSubstr("kept"), Not(HasSubstr(kAlice))));
  EXPECT_THAT(Halo({"journal", "cat", "--stream", "requests"}), Not(HasSubstr(kAlice)));
  Start();
  EXPECT_EQ(a().Get("/api/v1/fleet/ring", Bearer("example-device-token")).status, 401);
}

TEST_P(HalosDatabaseToFilesTest, TheSigningRecordMustMatchTheChain) {
  WriteChain(
      {kPlainEntry,
       R"("time":"2026-10-20T08:00:00Z","actor":"halo-server",)"
       R"("action":"audit.signing.enabled","details":{"log":"ab","sig":"c2ln","since":"2"})"});
  FillFromFiles();
  for (const auto& [record, outcome] : std::map<std::string, std::string>{
           {R"({"since":2,"log":"ab","key":"sha256:00","keyFrom":2})", "0 "},
           {R"({"since":2})", "0 "},
           {R"({"since":2,"log":"cd"})", "1 "},
           {R"({"since":3,"log":"ab"})", "1 "},
           {R"({"since":)", "1 "}}) {
    Write("source/audit-signing.json", record);
    Run("delete from halo_docs; insert into halo_docs values ('audit-signing', 'since', '" +
        record + "')");
    EXPECT_THAT(Import({"--dry-run"}), StartsWith(outcome)) << record;
    EXPECT_THAT(ImportTables({"--dry-run"}), StartsWith(outcome)) << record;
  }
}

}  // namespace
}  // namespace plane
