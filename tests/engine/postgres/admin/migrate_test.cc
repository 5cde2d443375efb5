#include "engine/postgres/migrate.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include <gmock/gmock.h>

#include "engine/base/thread.h"
#include "engine/postgres/admin/inspect.h"
#include "engine/postgres/admin/migrations.h"
#include "engine/postgres/postgres.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/poll.h"
#include "tests/support/session.h"

namespace engine::postgres::inline libhalo {
namespace {

using support::SharedCluster;
using support::Sql;
using support::SqlValue;
using support::StatusIs;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class MigrateTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_OK_AND_ASSIGN(url_, SharedCluster().CreateDatabase("migrate")); }

  absl::Status TryOpen() { return Open(conformance::Streams(), OptionsFor(url_)).status(); }

  std::string url_;
};

TEST_F(MigrateTest, AppliesWhatIsPendingAndThenNothing) {
  ASSERT_OK_AND_ASSIGN(const auto first, Migrate(OptionsFor(url_)));
  EXPECT_THAT(first, ElementsAre("0001_init.sql", "0002_coordination.sql", "0003_budgets.sql",
                                 "0004_shadow.sql", "0005_routines.sql", "0006_upgrades.sql",
                                 "0007_short_turns.sql", "0008_barriers.sql", "0009_readers.sql",
                                 "0010_releases.sql"));
  ASSERT_OK_AND_ASSIGN(const auto again, Migrate(OptionsFor(url_)));
  EXPECT_THAT(again, IsEmpty());
  EXPECT_OK(TryOpen());
}

// Case 94.
TEST_F(MigrateTest, OfConcurrentRunnersOneDoesTheWork) {
  std::atomic<int> applied = 0;
  {
    std::vector<Thread> runners;
    for (int i = 0; i < 6; ++i) {
      runners.emplace_back("runner", [&] {
        const auto names = Migrate(OptionsFor(url_));
        ASSERT_OK(names);
        applied += static_cast<int>(names->size());
      });
    }
  }
  EXPECT_EQ(applied, static_cast<int>(EmbeddedMigrations().size()));
}

TEST_F(MigrateTest, WorksThroughAPooler) {
  ASSERT_OK_AND_ASSIGN(auto bouncer, support::PgBouncer::Start(SharedCluster()));
  ASSERT_OK(Migrate(OptionsFor(bouncer->Through(url_))));
  EXPECT_OK(TryOpen());
}

TEST_F(MigrateTest, AFailingMigrationChangesNothing) {
  std::vector<Migration> migrations = EmbeddedMigrations();
  migrations.push_back({static_cast<int>(migrations.size()) + 1, "bad.sql", 1,
                        "create table halo_new (a int); select 1 / 0;"});
  EXPECT_FALSE(MigrateTo(migrations, OptionsFor(url_), "").ok());
  ASSERT_OK_AND_ASSIGN(const std::string tables,
                       SqlValue(url_, "select count(*) from pg_class where relname ~ '^halo_'"));
  EXPECT_EQ(tables, "0");
}

// Everything before the last migration; the last one alters a table that is in use.
class BusyMigrateTest : public MigrateTest {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(MigrateTest::SetUp());
    ASSERT_OK(Migrate(OptionsFor(url_)));
    migrations_ = EmbeddedMigrations();
    migrations_.push_back({static_cast<int>(migrations_.size()) + 1, "next.sql", 1,
                           "alter table halo_streams add column next_note text;"});
  }
  std::string Applied() {
    const auto value = SqlValue(url_, "select count(*) from halo_schema_migrations");
    EXPECT_OK(value);
    return value.value_or("");
  }

  std::vector<Migration> migrations_;
};

// V19: DDL that waits for a reader makes everybody behind it wait. Ours gives way.
TEST_F(BusyMigrateTest, BehindALongReaderItWaitsAndNobodyWaitsForIt) {
  support::Session reader(url_);
  ASSERT_TRUE(reader.Run("begin; select * from halo_streams").ok);
  absl::StatusOr<std::vector<std::string>> names = absl::UnknownError("not run");
  Thread runner("runner", [&] { names = MigrateTo(migrations_, OptionsFor(url_), ""); });
  support::Session observer(url_);
  const Deadline enough = Deadline::After(std::chrono::minutes(2));
  int met = 0;
  while (met < 3 && !enough.HasPassed()) {
    const std::string waiting =
        "select count(*) from pg_locks where not granted and relation = 'halo_streams'::regclass";
    if (observer.Run(waiting).Value() == "1") {
      // In front of us is one that queues for the table, and stays for as long as it is patient.
      if (!Sql(url_, "set lock_timeout = '5s'; select * from halo_streams").ok()) {
        break;  // The migration must be let through, or this would wait for it.
      }
      ++met;
    }
  }
  EXPECT_EQ(met, 3) << "somebody behind the migration waited for it";
  EXPECT_EQ(Applied(), std::to_string(migrations_.size() - 1));
  ASSERT_TRUE(reader.Run("commit").ok);
  runner.Join();
  ASSERT_OK(names);
  EXPECT_THAT(*names, ElementsAre("next.sql"));
  EXPECT_EQ(Applied(), std::to_string(migrations_.size()));
}

TEST_F(BusyMigrateTest, ItsPatienceEndsAndNothingWasChanged) {
  support::Session reader(url_);
  ASSERT_TRUE(reader.Run("begin; select * from halo_streams").ok);
  EXPECT_THAT(MigrateTo(migrations_, OptionsFor(url_), "",
                        {.patience = std::chrono::milliseconds(700),
                         .lock = std::chrono::milliseconds(50)}),
              StatusIs(absl::StatusCode::kDeadlineExceeded));
  EXPECT_EQ(Applied(), std::to_string(migrations_.size() - 1));
  EXPECT_EQ(reader.Run("select count(*) from pg_locks where locktype = 'advisory'").Value(), "0");
}

TEST_F(BusyMigrateTest, AStatementThatKeepsATableForTooLongIsGivenUp) {
  migrations_.back().sql += "select pg_sleep(30);";
  EXPECT_THAT(
      MigrateTo(migrations_, OptionsFor(url_), "", {.statement = std::chrono::milliseconds(100)}),
      StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("next.sql")));
  EXPECT_EQ(Applied(), std::to_string(migrations_.size() - 1));
}

TEST_F(MigrateTest, ASchemaBehindIsRefused) {
  EXPECT_THAT(TryOpen(),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("postgres::Migrate")));
  ASSERT_OK(Migrate(OptionsFor(url_)));
  ASSERT_OK(Sql(url_, "delete from halo_schema_migrations"));
  EXPECT_THAT(TryOpen(), StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("behind")));
}

TEST_F(MigrateTest, EveryEarlierSchemaIsRefusedAndMigratesOverLeftOverObjects) {
  ASSERT_OK(Migrate(OptionsFor(url_)));
  // As after `pg_restore --clean` of a dump of that schema. The oldest release has schema 2.
  for (std::size_t schema = 2; schema < EmbeddedMigrations().size(); ++schema) {
    ASSERT_OK(Sql(url_,
                  "create table halo_heartbeat ();"
                  "delete from halo_schema_migrations where version > " +
                      std::to_string(schema)));
    EXPECT_THAT(TryOpen(), StatusIs(absl::StatusCode::kFailedPrecondition,
                                    HasSubstr(EmbeddedMigrations()[schema].name + " is missing")));
    ASSERT_OK(Migrate(OptionsFor(url_))) << schema;
    EXPECT_OK(TryOpen());
  }
}

TEST_F(MigrateTest, EndsAnAutovacuumOfTheJournal) {
  const auto cluster = support::PostgresCluster::Start(
                           {.settings = {{"autovacuum", "on"}, {"autovacuum_naptime", "1"}}})
                           .value();
  const std::string url = cluster->Url("postgres");
  ASSERT_OK(MigrateTo(MigrationsUpTo(7), OptionsFor(url), ""));
  ASSERT_OK(Sql(url, R"sql(alter table halo_journal set (autovacuum_vacuum_cost_delay = 100,
      autovacuum_vacuum_cost_limit = 1, autovacuum_vacuum_insert_threshold = 100);
    insert into halo_journal select 1, n, n, null, null, 0, now(), 0, 0, repeat('x', 1000)::bytea
      from generate_series(1, 20000) n)sql"));
  const auto is_vacuumed = [&url] {
    return SqlValue(url,
                    "select count(*) from pg_stat_progress_vacuum"
                    " where relid = 'halo_journal'::regclass")
               .value() == "1";
  };
  ASSERT_TRUE(support::WaitFor(is_vacuumed, Soon(), std::chrono::milliseconds(50)));
  EXPECT_OK(
      MigrateTo(EmbeddedMigrations(), OptionsFor(url), "", {.patience = std::chrono::seconds(20)}));
}

TEST_F(MigrateTest, ASchemaAheadIsRefusedUnlessItAcceptsUs) {
  std::vector<Migration> migrations = EmbeddedMigrations();
  const int next = static_cast<int>(migrations.size()) + 1;
  migrations.push_back({next, "more.sql", 1, "create table halo_more (a int);"});
  ASSERT_OK_AND_ASSIGN(const auto names, MigrateTo(migrations, OptionsFor(url_), ""));
  EXPECT_THAT(names, ElementsAre("0001_init.sql", "0002_coordination.sql", "0003_budgets.sql",
                                 "0004_shadow.sql", "0005_routines.sql", "0006_upgrades.sql",
                                 "0007_short_turns.sql", "0008_barriers.sql", "0009_readers.sql",
                                 "0010_releases.sql",
                                 "more.sql"));
  EXPECT_OK(TryOpen());
  ASSERT_OK(Sql(url_, "update halo_schema_migrations set min_binary_schema = " +
                          std::to_string(next) + " where version = " + std::to_string(next)));
  EXPECT_THAT(TryOpen(), StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("ahead")));
}

TEST_F(MigrateTest, TheRoutinesComeFromTheirFilesButNeverReplaceThoseOfANewerSchema) {
  std::vector<Migration> newer = EmbeddedMigrations();
  newer.push_back({static_cast<int>(newer.size()) + 1, "more.sql", 1, "select"});
  newer.back().routines = std::exchange(newer[newer.size() - 2].routines, {});
  std::string& sql = std::ranges::find(newer.back().routines, "halo_mark", &Routine::name)->sql;
  sql.insert(sql.find("begin"), "-- newer\n");
  const auto newer_routines = [this] {
    return SqlValue(url_, "select count(*) from pg_proc where prosrc ~ '-- newer'").value();
  };
  ASSERT_OK(Migrate(OptionsFor(url_)));
  ASSERT_OK(MigrateTo(newer, OptionsFor(url_), ""));
  EXPECT_EQ(newer_routines(), "1");
  ASSERT_OK(Migrate(OptionsFor(url_)));
  EXPECT_EQ(newer_routines(), "1");
  EXPECT_THAT(Inspect(OptionsFor(url_)).value().altered_routines, IsEmpty());
}

TEST_F(MigrateTest, EveryRoutineHasAFile) {
  ASSERT_OK(Migrate(OptionsFor(url_)));
  support::Rows files;
  for (const Routine& routine : EmbeddedMigrations().back().routines) {
    files.push_back({routine.name});
  }
  EXPECT_THAT(Sql(url_, "select proname from pg_proc where proname ~ '^halo_'").value(),
              testing::UnorderedElementsAreArray(files));
}

TEST_F(MigrateTest, AnotherHistoryIsRefused) {
  ASSERT_OK(Migrate(OptionsFor(url_)));
  ASSERT_OK(Sql(url_, "update halo_schema_migrations set name = '0001_other.sql'"));
  EXPECT_THAT(TryOpen(), StatusIs(absl::StatusCode::kFailedPrecondition));
  EXPECT_THAT(Migrate(OptionsFor(url_)), StatusIs(absl::StatusCode::kFailedPrecondition));
}

TEST_F(MigrateTest, TheServingRoleGetsRowsAndNothingElse) {
  ASSERT_OK(SharedCluster().CreateRole("halo_app"));
  ASSERT_OK(Migrate(OptionsFor(url_), "halo_app"));
  const std::string app = support::WithRole(url_, "halo_app");
  EXPECT_OK(Open(conformance::Streams(), OptionsFor(app)));
  for (const char* sql :
       {"create table t (a int)", "update halo_journal set tx = 1", "delete from halo_epoch",
        "truncate halo_journal", "insert into halo_schema_migrations values (99, 'x', 1)",
        "alter table halo_journal add column c int", "drop table halo_journal"}) {
    EXPECT_THAT(Sql(app, sql), StatusIs(absl::StatusCode::kInternal)) << sql;
  }
  EXPECT_THAT(Migrate(OptionsFor(url_), "nobody_of_this_name"),
              StatusIs(absl::StatusCode::kInvalidArgument));
}

TEST_F(MigrateTest, TablesAreFoundWhereTheyAre) {
  ASSERT_OK(Sql(url_,
                "create schema \"odd \"\"name\"; create schema decoy;"
                "create table decoy.halo_journal (a int)"));
  const std::string with = url_ + "&options=-csearch_path%3D";
  ASSERT_OK(Migrate(OptionsFor(with + "%22odd%5C%20%22%22name%22")));
  EXPECT_OK(Open(conformance::Streams(), OptionsFor(with + "decoy,%22odd%5C%20%22%22name%22")));
  ASSERT_OK_AND_ASSIGN(const std::string streams,
                       SqlValue(url_, "select count(*) from \"odd \"\"name\".halo_streams"));
  EXPECT_EQ(streams, "3");
}

TEST_F(MigrateTest, EveryTableAndColumnIsExplained) {
  ASSERT_OK(Migrate(OptionsFor(url_)));
  ASSERT_OK_AND_ASSIGN(
      const auto bare,
      Sql(url_,
          "select c.relname, a.attname from pg_class c join pg_attribute a on a.attrelid = c.oid"
          " where c.relname ~ '^halo_' and c.relkind = 'r' and a.attnum > 0 and"
          " (col_description(c.oid, a.attnum) is null or obj_description(c.oid, 'pg_class') is"
          " null)"));
  EXPECT_THAT(bare, IsEmpty());
}

TEST_F(MigrateTest, AnOwnerRemovesUsersDataFromTheStatisticsWithoutReadingATable) {
  ASSERT_OK(SharedCluster().CreateRole("halo_owner"));
  ASSERT_OK(Sql(url_, "grant create on schema public to halo_owner"));
  const Options as_owner = OptionsFor(support::WithRole(url_, "halo_owner"));
  ASSERT_OK(MigrateTo(MigrationsUpTo(5), as_owner, ""));
  ASSERT_OK(Sql(url_, R"sql(
    insert into halo_journal select 1, n, n, 'ann', null, 0, now(), 0, 0, 'ann'
      from generate_series(1, 9) n;
    insert into halo_idempotency select sha256(int8send(tx)), sha256(key), key, tx, at
      from halo_journal;
    insert into halo_kv select key || int8send(tx), key from halo_journal;
    insert into halo_budget_buckets select int8send(tx), key, at, at, 0, 0 from halo_journal;
    create view report as select key from halo_kv)sql"));
  const std::string columns_with_her =
      "analyze halo_journal, halo_idempotency, halo_kv, halo_budget_buckets;"
      "select count(*) from pg_stats where schemaname = 'public'"
      " and concat(most_common_vals, histogram_bounds) ~ ('x' || encode('ann', 'hex'))";
  ASSERT_EQ(SqlValue(url_, columns_with_her).value(), "6");
  EXPECT_THAT(Migrate(as_owner).status().ToString(), HasSubstr("statistics of halo_kv.key"));
  ASSERT_OK(Sql(url_, "drop view report"));

  std::vector<Migration> migrations = EmbeddedMigrations();
  migrations.back().sql +=
      "create table seen as select sum(seq_tup_read) from pg_stat_xact_user_tables"
      " where relname <> 'halo_schema_migrations'";
  ASSERT_OK(MigrateTo(migrations, as_owner, ""));
  EXPECT_EQ(SqlValue(url_, columns_with_her).value(), "0");
  EXPECT_EQ(SqlValue(url_, "table seen").value(), "0");
  EXPECT_EQ(SqlValue(url_, "select attstorage from pg_attribute where attname = 'record'").value(),
            "e");
  EXPECT_FALSE(Sql(url_, "update halo_journal set key = ''").ok()) << "the checks still hold";
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
