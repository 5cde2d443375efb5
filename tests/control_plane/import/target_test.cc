// An import's targets, and Halo's own data directory as a source.

#include <filesystem>
#include <fstream>

#include "engine/backend/budgets.h"
#include "engine/compaction/compactor.h"
#include "engine/sqlite/backend.h"
#include "engine/sqlite/connection.h"
#include "schemas/streams.h"
#include "tests/control_plane/import/fixture.h"
#include "tests/support/session.h"

namespace plane {
namespace {

using testing::StartsWith;

// These fill three journal transactions.
std::vector<std::string> LargeEntries() {
  return {100, kPlainEntry + (R"(,"target":")" + std::string(100'000, 'x') + "\"")};
}

bool SessionsWaitForLocks(const std::string& url, std::size_t count) {
  return Eventually([&] {
    return Must(support::Sql(url,
                             "select 1 from pg_stat_activity where wait_event_type = 'Lock' and "
                             "datname = current_database()"))
               .size() == count;
  });
}

TEST_P(ImportToFilesTest, WrongUseIsRefused) {
  const std::string program = support::Program("halo-server");
  for (const std::string& outcome :
       {Outcome({{program, "import"}}), Import({"extra"}),
        Outcome({{program, "import", "--from-data-dir", PathOf("")}})}) {
    EXPECT_THAT(outcome, testing::AllOf(StartsWith("2 "), HasSubstr("usage: halo-server import")));
  }
  EXPECT_THAT(Import(), HasSubstr("not a directory"));
  WriteExample();
  EXPECT_THAT(Import({"--data-dir", PathOf("source/new")}), HasSubstr("must be outside"));
}

TEST_P(ImportToFilesTest, AnEmptySourceFillsAnExistingDirectory) {
  Append("killswitch.jsonl", "");
  std::filesystem::create_directories(PathOf("data/lost+found"));
  EXPECT_THAT(Import({"--output", "json"}), StartsWith(R"(0 {"copied":{"audit":0})"));
  ExpectVerified();
}

TEST_P(ImportToFilesTest, AServerMakesNoEmptyStoreOnAVolumeOfHalos) {
  Write("killswitch.jsonl", "");
  ASSERT_THAT([this] { Start(); },
              testing::ThrowsMessage<std::runtime_error>(HasSubstr("is data of Halos")));
  EXPECT_TRUE(IsTargetEmpty());
  std::filesystem::create_directory(store->data_dir());
  Start();
}

TEST_P(ImportTest, ADryRunWritesNothing) {
  WriteExample();
  EXPECT_THAT(Import({"--dry-run"}), StartsWith("0 would copy audit"));
  EXPECT_TRUE(IsTargetEmpty());
}

TEST_P(ImportToPostgresTest, OnlyAutoMigrateCreatesTheTables) {
  WriteExample();
  const std::string url =
      "--database-url-file=" + Write("bare", Must(support::SharedCluster().CreateDatabase("bare")));
  EXPECT_THAT(Import({url, "--auto-migrate", "--dry-run"}), StartsWith("0 "));
  EXPECT_THAT(Import({url}), HasSubstr("halo-server migrate"));
  EXPECT_THAT(Import({url, "--auto-migrate"}), StartsWith("0 "));
}

TEST_P(ImportToFilesTest, AKillInTheMiddleLeavesNoDirectory) {
  WriteChain(LargeEntries());
  // The kernel kills the process when its file reaches the limit.
  support::ProcessOptions limited = Command();
  limited.argv.insert(limited.argv.begin(),
                      {"env", "--default-signal=XFSZ", "prlimit", "--core=0", "--fsize=5000000"});
  EXPECT_THAT(Outcome(limited), StartsWith(std::to_string(128 + SIGXFSZ)));
  EXPECT_TRUE(IsTargetEmpty());
  EXPECT_THAT(Import(), StartsWith("0 "));
  EXPECT_THAT(Halo({"journal", "verify"}), HasSubstr("4 transactions"));
}

TEST_P(ImportToPostgresTest, AKillOrAChangedSourceLeavesNoRows) {
  WriteChain(LargeEntries());
  Append("budgets.json", R"({"version":1,"counters":{"b":{"org":{"0":{"usd":1}}}}})");
  support::Session holder(store->owner_url());
  for (const bool kills : {true, false}) {
    holder.Run("begin; lock halo_budget_buckets in share mode");
    const auto process = Must(support::Process::Start(Command()));
    ASSERT_TRUE(SessionsWaitForLocks(store->owner_url(), 1));
    kills ? process->Signal(SIGKILL) : Append("killswitch.jsonl", R"({"exper)");
    holder.Run("rollback");
    EXPECT_EQ(Must(process->Wait(engine::Deadline::Infinite())).code, kills ? 137 : 1);
    EXPECT_TRUE(IsTargetEmpty());
  }
  EXPECT_THAT(Import(), StartsWith("0 "));
  EXPECT_THAT(Halo({"journal", "verify"}), HasSubstr("4 transactions"));
}

TEST_P(ImportToPostgresTest, TheSecondOfTwoImportsIsRefused) {
  WriteExample();
  support::Session holder(store->owner_url());
  holder.Run("begin; lock halo_budget_buckets in share mode");
  const auto first = Must(support::Process::Start(Command()));
  ASSERT_TRUE(SessionsWaitForLocks(store->owner_url(), 1));
  const auto second = Must(support::Process::Start(Command()));
  ASSERT_TRUE(SessionsWaitForLocks(store->owner_url(), 2));
  holder.Run("rollback");
  Must(first->WaitForLine("verified", engine::Deadline::Infinite()));
  Must(second->WaitForErrorLine("target database is not empty", engine::Deadline::Infinite()));
}

TEST_P(ImportToPostgresTest, NoServerGetsIntoTheSourceDuringTheCommitOrAfterAKill) {
  WriteExample();
  ASSERT_THAT(Outcome({{support::Program("halo-server"), "import", "--from-data-dir",
                        PathOf("source"), "--data-dir", PathOf("own")}}),
              StartsWith("0 "));
  support::Session holder(store->owner_url());
  ASSERT_TRUE(holder
                  .Run(R"sql(select pg_advisory_lock(1);
      create function pause() returns trigger language plpgsql
        as $$ begin perform pg_advisory_xact_lock(1); return null; end $$;
      create constraint trigger pause after insert on halo_journal initially deferred
        for each row execute function pause())sql")
                  .ok);
  const auto open = [this] {
    return engine::file::Open(schemas::Streams(), {.dir = PathOf("own")}).status().ToString();
  };
  const auto process = Must(support::Process::Start(Command({"--from-data-dir", PathOf("own")})));
  ASSERT_TRUE(SessionsWaitForLocks(store->owner_url(), 1));
  EXPECT_THAT(open(), HasSubstr("in use"));
  process->Signal(SIGKILL);
  Must(process->Wait(engine::Deadline::Infinite()));
  EXPECT_THAT(open(), HasSubstr("has moved the store"));
}

TEST_P(ImportToPostgresTest, ACopyThatDiffersIsNotCommitted) {
  WriteExample();
  for (const std::string damage : {"delete from halo_journal where stream_id = 1 and position = 2",
                                   "update halo_journal set record = 'x' where stream_id = 2",
                                   "delete from halo_budget_buckets"}) {
    Must(support::Sql(
        store->owner_url(),
        "create or replace function damage() returns trigger security definer as $$ begin " +
            damage +
            "; return null; end $$ language plpgsql; create or replace trigger damage after insert "
            "on halo_journal execute function damage()"));
    EXPECT_THAT(Import(), HasSubstr("import: verify"));
    ASSERT_TRUE(IsTargetEmpty());
  }
}

TEST_P(ImportTest, OurOwnDirectoryKeepsItsDigestsFloorsAndRows) {
  const auto forever = engine::Deadline::Infinite();
  const auto old_store = Must(support::TestStore::OnFiles());
  std::filesystem::create_directory_symlink(old_store->data_dir(), PathOf("source"));
  const auto revoke = [](const Replica& replica, const std::string& key) {
    HttpHeaders headers = support::HaloServer::Admin();
    headers.emplace_back("Idempotency-Key", key);
    EXPECT_EQ(replica.Post("/api/v1/users/bob/revoke-sessions", "", headers).status, 204);
  };
  Replica old{Must(support::HaloServer::Start(*old_store))};
  for (const char* key : {"one", "two", "three"}) {
    revoke(old, key);
  }
  EXPECT_THAT(Import(), HasSubstr("stop its server first"));
  old.server->Kill();
  const auto before = SourceFiles();
  EXPECT_THAT(Import({"--dry-run"}), testing::ContainsRegex("audit +3"));
  EXPECT_EQ(SourceFiles(), before);

  const engine::BudgetBatch batch{"id", {{"b", "org", {1}, {4'000'000'000'000'000}, {3, 4}}}};
  auto source = Must(engine::file::Open(schemas::Streams(), {.dir = PathOf("source")}));
  Must(source->key_value().Put("session", "groups", std::chrono::hours(1), forever));
  Must(source->key_value().Raise("number", 7, std::nullopt, forever));
  Must(source->budgets()->Add(batch, forever));
  Must(engine::Compactor(source->journal(), {.retentions = {}})
           .RaiseTo(schemas::kSessionRevocationsStream, engine::Position{2},
                    std::chrono::minutes(1)));
  source.reset();
  ASSERT_THAT(Import(), testing::ContainsRegex("session-revocations +2"));
  const auto target = OpenTarget();
  EXPECT_EQ(Must(target->key_value().Get("session", forever)).value().value, "groups");
  EXPECT_EQ(Must(target->key_value().Get("number", forever)).value().number, 7);
  EXPECT_EQ(Must(target->budgets()->List(forever)), batch.increments);
  Start();
  revoke(a(), "three");  // The kept answer stands in for a new record.
  EXPECT_EQ(Halo({"journal", "streams"}),
            Must(support::RunHalo({"journal", "streams", "--data-dir", PathOf("source")})).out);
  revoke(a(), "four");
  ExpectVerified();
}

TEST_P(ImportToFilesTest, LitestreamsTablesAreIgnoredButADamagedPageIsNot) {
  WriteExample();
  ASSERT_THAT(Import({"--data-dir", PathOf("own")}), StartsWith("0 "));
  const std::string path = PathOf("own/halo.db");
  auto source = Must(engine::sqlite::Connection::Open(path, "mode=rw"));
  Must(source->RunScript("create table _litestream_seq (a); create table _litestream_lock (a)"));
  const auto page =
      Must(source->Number("select (rootpage - 1) * page_size from sqlite_schema, pragma_page_size "
                          "where name = 'halo_budget_buckets'"));
  source.reset();
  EXPECT_THAT(Import({"--from-data-dir", PathOf("own"), "--dry-run"}), StartsWith("0 "));
  std::fstream(path).seekp(page + 4).put(0);  // This byte counts the page's rows.
  EXPECT_THAT(Import({"--from-data-dir", PathOf("own")}), HasSubstr("halo.db is damaged"));
  EXPECT_TRUE(IsTargetEmpty());
}

TEST_P(ImportToFilesTest, AnImportedStoreThatGetsLostIsNotReplacedByAnEmptyOne) {
  WriteExample();
  ASSERT_THAT(Import({"--data-dir", PathOf("own")}), StartsWith("0 "));
  std::filesystem::remove(PathOf("own/halo.db"));
  EXPECT_THAT(engine::file::Open(schemas::Streams(), {.dir = PathOf("own")}).status().ToString(),
              HasSubstr("halo.db is missing"));
}

TEST_P(ImportToFilesTest, ADamagedOrNewerStoreIsRefused) {
  WriteExample();
  ASSERT_THAT(Import({"--data-dir", PathOf("own/")}), StartsWith("0 "));
  for (const auto& [sql, message] :
       {std::pair("update halo_journal set digest = 1 where stream_id = 2", "stream 2 position 1"),
        {"update halo_streams set name = 'novel' where stream_id = 2", "the stream novel"},
        {"create table halo_novel (a)", "the table halo_novel"}}) {
    Must(Must(engine::sqlite::Connection::Open(PathOf("own/halo.db"), "mode=rw"))->RunScript(sql));
    EXPECT_THAT(Import({"--from-data-dir", PathOf("own")}), HasSubstr(message));
  }
  EXPECT_TRUE(IsTargetEmpty());
}

}  // namespace
}  // namespace plane
