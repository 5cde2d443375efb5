// The journal works through the routines, which its role must be allowed to execute.

#include "engine/postgres/sql/routines.h"

#include <future>

#include <absl/strings/str_format.h>

#include "engine/postgres/admin/inspect.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/poll.h"
#include "tests/support/session.h"

namespace engine::postgres::inline libhalo {
namespace {

class RoutinesTest : public PostgresTest {
 protected:
  // Writes and reads a row on a new engine, and returns whether that offers optimistic
  // transactions.
  static bool UsesRoutines(const std::string& at) {
    Options options = OptionsFor(at);
    options.streak_pause = std::chrono::seconds(20);
    options.wake_ups = false;
    const auto store = Open(support::Streams(), options).value();
    const Record row = support::AppendOne(store->journal(), support::kEvents, "", "locked");
    const Cursors before = {{support::kEvents, Position{Raw(row.position) - 1}}};
    EXPECT_EQ(store->journal().ReadAfter(before, Soon()).value().rows.size(), 1U);
    const auto transaction = store->journal().BeginOptimistic();
    if (transaction != nullptr) {
      support::RowBuilder rows(transaction->expected());
      rows.Add(support::kEvents, "", "x");
      EXPECT_OK(transaction->CommitIf({}, rows.rows(), {}, Soon(), [] {}).commit.why);
    }
    return transaction != nullptr;
  }
};

TEST_F(RoutinesTest, ARoleWithoutExecuteIsRefusedAndToldTheCure) {
  const std::string role = Value("select current_database()") + "_server";
  const Options as_role = OptionsFor(url() + "&user=" + role);
  Run("create role " + role + " login");
  ASSERT_OK(Migrate(OptionsFor(url()), role));
  const auto store = Open(support::Streams(), as_role).value();
  const auto names_cure = testing::HasSubstr("Migrate(options, ROLE)");
  Run("revoke execute on routine halo_append from public, " + role);
  EXPECT_THAT(store->CheckReady(Soon()).ToString(),
              testing::AllOf(testing::HasSubstr("execute on halo_append"), names_cure));
  EXPECT_THAT(Open(support::Streams(), as_role),
              support::StatusIs(absl::StatusCode::kPermissionDenied, names_cure));
  EXPECT_THAT(Inspect(as_role).value().missing_rights,
              testing::ElementsAre("execute on halo_append"));
  Run("revoke execute on all routines in schema public from public, " + role);
  EXPECT_THAT(store->journal().ReadAfter({}, Soon()).status(),
              support::StatusIs(absl::StatusCode::kPermissionDenied, names_cure));

  ASSERT_OK(Migrate(OptionsFor(url()), role));
  EXPECT_OK(store->CheckReady(Soon()));
  EXPECT_TRUE(UsesRoutines(as_role.url));
  EXPECT_THAT(Inspect(as_role).value().missing_rights, testing::IsEmpty());
}

TEST_F(RoutinesTest, AlteredOnesAreNamedAndAMigrationRestoresThem) {
  const auto names_cause = testing::AllOf(testing::HasSubstr("was altered with SET"),
                                          testing::HasSubstr("postgres::Migrate(options)"));
  for (const std::string change :
       {"set search_path = public", "set search_path = ''", "security definer"}) {
    EXPECT_THAT(Inspect(OptionsFor(url())).value().altered_routines, testing::IsEmpty());
    const auto running = Open(support::Streams(), OptionsFor(url())).value();
    Run("do $$ declare r regprocedure; begin"
        " for r in select oid from pg_proc where proname ~ '^halo_' loop"
        " execute 'alter routine ' || r || $q$ " +
        change + "$q$; end loop; end $$");
    EXPECT_THAT(running->CheckReady(Soon()).ToString(), names_cause) << change;
    EXPECT_THAT(Open(support::Streams(), OptionsFor(url())).status().ToString(), names_cause);
    EXPECT_THAT(Inspect(OptionsFor(url())).value().altered_routines,
                testing::IsSupersetOf({"halo_append", "halo_readable", "halo_refuse_older"}));
    EXPECT_THAT(Migrate(OptionsFor(url())).value(), testing::IsEmpty());
    EXPECT_OK(running->CheckReady(Soon()));
    EXPECT_TRUE(UsesRoutines(url()));
  }
}

TEST_F(RoutinesTest, AWriteThroughAnAlteredProcedureFailsWithTheCause) {
  Options options = OptionsFor(url());
  options.streak_pause = std::chrono::seconds(20);
  options.wake_ups = false;
  const auto store = Open(support::Streams(), options).value();
  support::AppendOne(store->journal(), support::kEvents, "", "locked");
  Run("alter routine halo_append set search_path = public");
  const auto transaction = store->journal().BeginOptimistic();
  ASSERT_NE(transaction, nullptr);
  support::RowBuilder rows(transaction->expected());
  rows.Add(support::kEvents, "", "x");
  const CommitOutcome outcome = transaction->CommitIf({}, rows.rows(), {}, Soon(), [] {}).commit;
  EXPECT_EQ(outcome.kind, CommitOutcome::Kind::kFailed);
  EXPECT_THAT(outcome.why.ToString(), testing::HasSubstr("was altered with SET"));
  EXPECT_EQ(Value("select count(*) from halo_journal"), "1");
}

TEST_F(RoutinesTest, OnlyTheOwnerRestoresThemAndTheServersKeepTheirRights) {
  const std::string role = Value("select current_database()") + "_server";
  const Options as_role = OptionsFor(url() + "&user=" + role);
  Run("create role " + role + " login");
  ASSERT_OK(Migrate(OptionsFor(url()), role));
  Run("drop function halo_is_page; alter function halo_readable volatile;"
      "create or replace function halo_mark() returns bigint language plpgsql stable as"
      " 'begin return null; end'");
  EXPECT_OK(Migrate(as_role)) << "nothing is pending";
  EXPECT_THAT(Inspect(as_role).value().altered_routines,
              testing::ElementsAre("halo_is_page", "halo_mark", "halo_readable"));
  ASSERT_OK(Migrate(OptionsFor(url())));
  EXPECT_THAT(Inspect(as_role).value().altered_routines, testing::IsEmpty());
  EXPECT_TRUE(UsesRoutines(as_role.url));
  EXPECT_EQ(Value("select has_function_privilege('public', 'halo_is_page'::regproc, 'execute')"),
            "f");
}

// The preceding release calls it alone. This one has usually taken the lock a statement earlier.
TEST_F(RoutinesTest, TheLockRoutineReadsWhatTheLastHolderCommitted) {
  auto holder = Prepared("first");
  auto last_tx = std::async(std::launch::async, [&] {
    return Value("select coalesce(max(tx), 0) from halo_lock(10000, '{}', '{}')");
  });
  EXPECT_TRUE(support::WaitFor(
      [&] {
        return HasLockWaiter() || last_tx.wait_for(Duration::zero()) == std::future_status::ready;
      },
      Soon()));
  EXPECT_OK(holder->Commit(Soon()).why);
  EXPECT_EQ(last_tx.get(), "1");
}

TEST_F(RoutinesTest, ResponsesOfSchema6StayAndNewOnesAreCompressedInTheirRow) {
  UseCluster(support::SharedCluster(), 6);
  const auto store = [this](int tx) {
    Run(
        absl::StrFormat("insert into halo_idempotency values (sha256('%d'), sha256(''),"
                        " repeat('response', 400)::bytea, %d, now())",
                        tx, tx));
  };
  store(1);
  ASSERT_OK(Migrate(OptionsFor(url())));
  store(2);
  EXPECT_EQ(Value("select count(*) from halo_idempotency"
                  " where answer = repeat('response', 400)::bytea"),
            "2");
  EXPECT_EQ(Value("select pg_column_compression(answer) from halo_idempotency where tx = 2"),
            Value("select min(method) from pg_settings, unnest(enumvals) method"
                  " where name = 'default_toast_compression'"));
  EXPECT_EQ(Value("select pg_relation_size(reltoastrelid) from pg_class"
                  " where relname = 'halo_idempotency'"),
            "0");
}

TEST_F(RoutinesTest, MigratingFromSchema5LetsTheLockHolderFinish) {
  UseCluster(support::SharedCluster(), 5);
  support::Session writer(url());
  ASSERT_TRUE(writer.Run(std::string("begin; table halo_idempotency; ") + kLockTheJournal).ok);
  auto migrated = std::async(std::launch::async, [this] {
    return MigrateTo(EmbeddedMigrations(), OptionsFor(url()), "",
                     {.lock = std::chrono::seconds(5)});
  });
  EXPECT_TRUE(support::WaitFor([this] { return HasLockWaiter(); }, Soon()));
  EXPECT_TRUE(writer.Run("lock table halo_journal in row exclusive mode nowait").ok);
  EXPECT_TRUE(writer.Run("rollback").ok);
  EXPECT_OK(migrated.get());
}

TEST_F(RoutinesTest, TheyFollowARenamedSchemaAndPassOverOtherTablesOfTheSameName) {
  Run("alter schema public rename to \"odd \"\"name\"; create schema public;"
      " create table public.halo_journal (a int); alter database " +
      Value("select current_database()") + " set search_path = public, \"odd \"\"name\"");
  const auto pooler = support::PgBouncer::Start(support::SharedCluster()).value();
  EXPECT_TRUE(UsesRoutines(url()));
  EXPECT_TRUE(UsesRoutines(pooler->Through(url())));
  EXPECT_EQ(Value("select count(*) from \"odd \"\"name\".halo_journal"), "4");
}

TEST_F(RoutinesTest, TheyLeaveNoSettingInThePoolersSession) {
  const auto pooler = support::PgBouncer::Start(support::SharedCluster(), {.pool_size = 1}).value();
  EXPECT_TRUE(UsesRoutines(pooler->Through(url())));
  EXPECT_EQ(support::SqlValue(pooler->Through(url()),
                              "select count(*) from pg_settings where source = 'session'"
                              " and name <> 'application_name'")
                .value(),
            "0");
}

// Postgres plans a routine's statements when it first runs them, with the settings of that moment.
TEST_F(RoutinesTest, TheyNeverScanTheJournal) {
  Run("insert into halo_journal select 1, n, n, null, null, 0, now(), 0, 0, 'x'"
      " from generate_series(1, 20) n; analyze halo_journal; alter database " +
      Value("select current_database()") + " set enable_indexscan = off");
  const std::string others_ended =
      "select count(*) = 1 from pg_stat_activity where datname = current_database()";
  const auto scans = [&] {
    EXPECT_TRUE(support::WaitFor([&] { return Value(others_ended) == "t"; }, Soon()));
    return Value("select seq_scan from pg_stat_user_tables where relname = 'halo_journal'");
  };
  const std::string before = scans();
  EXPECT_TRUE(UsesRoutines(url()));
  EXPECT_TRUE(
      UsesRoutines(support::PgBouncer::Start(support::SharedCluster()).value()->Through(url())));
  EXPECT_EQ(scans(), before);
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
