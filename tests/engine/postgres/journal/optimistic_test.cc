#include "engine/postgres/journal/optimistic.h"

#include <absl/strings/str_format.h>

#include "engine/base/check.h"
#include "engine/postgres/journal/journal.h"
#include "engine/postgres/pool/session.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/logs.h"
#include "tests/support/poll.h"
#include "tests/support/session.h"

namespace engine::postgres::inline libhalo {
namespace {

using Optimistic = std::unique_ptr<OptimisticTransaction>;

const std::string kTakeTheLock = std::string("begin; ") + kLockTheJournal;

class OptimisticTest : public PostgresTest {
 protected:
  // With the long default pause, a slow machine lets no guess expire.
  void OpenOurs(const std::string& at, Duration pause = std::chrono::seconds(20),
                bool requires_standby = false) {
    Options options = OptionsFor(at);
    options.streak_pause = pause;
    options.require_synchronous = requires_standby;
    options.wake_ups = false;
    options.pooler = pooler_;
    ours_ = Open(support::Streams(), options).value();
    if (!requires_standby) {
      support::AppendOne(ours(), support::kAudit, "", "entry");
    }
    ASSERT_OK(ours().Tails(Soon()));
  }
  Journal& ours() { return ours_->journal(); }

  void OpenThroughProxy() {
    const support::PostgresCluster& cluster = support::SharedCluster();
    proxy_ = support::FaultProxy::Start(cluster.socket_directory(), cluster.port()).value();
    OpenOurs(proxy_->Through(url()));
  }
  void OpenOnOwnCluster() {
    cluster_ = support::PostgresCluster::Start().value();
    UseCluster(*cluster_);
    OpenOurs(url());
  }
  void Reconfigure(const std::string& name, const std::string& value) {
    ASSERT_OK(cluster_->Set(name, value));
    cluster_->Reload();
    ASSERT_TRUE(support::WaitFor([&] { return Value("show " + name) == value; }, Soon()));
  }

  // The guess is right unless the test changes something.
  Optimistic Guess() {
    Optimistic transaction = ours().BeginOptimistic();
    ENGINE_CHECK(transaction != nullptr);
    return transaction;
  }
  // The database runs on this machine's clock.
  static void WaitUntil(Timestamp time) {
    Pause(std::chrono::microseconds(time.micros - SystemClock().Now().micros + 1000));
  }

  // Commits one row of `things` with a payload of that many bytes.
  static CommitOutcome::Kind Commit(
      const Optimistic& transaction, std::size_t bytes = 1, Deadline deadline = Soon(),
      const std::function<void()>& meanwhile = [] {}) {
    const std::vector<Record> rows = support::RowBuilder(transaction->expected())
                                         .Add(support::kThings, "key", std::string(bytes, 'x'))
                                         .rows();
    return transaction->CommitIf({}, rows, {}, deadline, meanwhile).commit.kind;
  }
  std::string Things() { return Value("select count(*) from halo_journal where stream_id = 3"); }

  std::string Sessions(const std::string& condition) {
    return Value("select count(*) filter (where " + condition +
                 ") from pg_stat_activity where datname = current_database()");
  }

  void ExpectAMissAfter(const std::function<void()>& change) {
    ASSERT_EQ(Commit(Guess()), CommitOutcome::Kind::kCommitted);
    Optimistic transaction = Guess();
    change();
    EXPECT_EQ(Commit(transaction), CommitOutcome::Kind::kFailed);
    transaction.reset();
    EXPECT_EQ(Things(), "1");
  }

  support::FaultProxy& proxy() { return *proxy_; }

  Pooler pooler_ = Pooler::kAuto;

 private:
  std::unique_ptr<support::PostgresCluster> cluster_;
  std::unique_ptr<support::FaultProxy> proxy_;
  std::unique_ptr<Engine> ours_;
};

TEST_F(OptimisticTest, ThereIsNoneWithoutAPause) {
  OpenOurs(url(), Duration::zero());
  EXPECT_EQ(ours().BeginOptimistic(), nullptr);
}

TEST_F(OptimisticTest, AMissTeachesTheEndOfAStreamThatOnlyANewerReleaseKnows) {
  OpenOurs(url());
  Run("insert into halo_streams (stream_id, name) values (99, 'newer');"
      " insert into halo_journal values (99, 1, 2, null, null, 0, now(), 7, 7, 'x')");
  EXPECT_EQ(Commit(Guess()), CommitOutcome::Kind::kFailed);
  EXPECT_EQ(Commit(Guess()), CommitOutcome::Kind::kCommitted);
  EXPECT_EQ(Value("select tx from halo_journal where stream_id = 3"), "3");
}

TEST_F(OptimisticTest, ARightGuessCommitsShortAndLongRows) {
  OpenOurs(url());
  for (const std::size_t bytes : {1, 1, 100'000, 100'000, 1}) {
    ASSERT_EQ(Commit(Guess(), bytes), CommitOutcome::Kind::kCommitted);
  }
  const LockedState expected = Guess()->expected();
  const LockedState found = journal().Begin(Soon()).value()->Read({}).value();
  EXPECT_EQ(found.last_tx, Tx{6});
  EXPECT_EQ(expected.last_tx, found.last_tx);
  EXPECT_TRUE(std::ranges::equal(expected.tails, found.tails, {}, &StreamTail::digest,
                                 &StreamTail::digest));
}

TEST_F(OptimisticTest, ItMissesAfterAnotherWritersCommitToAnotherStream) {
  OpenOurs(url());
  ExpectAMissAfter([this] { support::AppendOne(journal(), support::kEvents, "", "theirs"); });
}

TEST_F(OptimisticTest, ItMissesAfterADeleteByATransactionThatBeganEarlier) {
  OpenOurs(url());
  support::Session administrator(url());
  ASSERT_TRUE(administrator.Run("begin; select pg_current_xact_id()").ok);
  ASSERT_EQ(Commit(Guess()), CommitOutcome::Kind::kCommitted);
  const Optimistic transaction = Guess();
  ASSERT_TRUE(administrator
                  .Run("select pg_advisory_xact_lock('halo_journal'::regclass::oid::int4, 0);"
                       " delete from halo_journal where stream_id = 3; commit")
                  .ok);
  EXPECT_EQ(Commit(transaction), CommitOutcome::Kind::kFailed);
  EXPECT_EQ(Things(), "0");
}

TEST_F(OptimisticTest, ItMissesAfterTheLastAuditEntryWasEdited) {
  OpenOurs(url());
  ExpectAMissAfter(
      [this] { Run("update halo_journal set record = 'forged' where stream_id = 1"); });
}

TEST_F(OptimisticTest, ItMissesAfterTheTableWasReplacedByACopy) {
  OpenOurs(url());
  ExpectAMissAfter([this] {
    Run("alter table halo_journal rename to old; create table halo_journal (like old including "
        "all);"
        " insert into halo_journal select * from old");
  });
}

TEST_F(OptimisticTest, ItSeesACommitThatItWaitedForUnderAStricterDefaultIsolation) {
  Run("alter database " + Value("select current_database()") +
      " set default_transaction_isolation = 'repeatable read'");
  pooler_ = Pooler::kTransaction;  // A direct session has a default of its own.
  OpenOurs(url());
  ASSERT_EQ(Commit(Guess()), CommitOutcome::Kind::kCommitted);
  support::Session holder(url());
  ASSERT_TRUE(holder.Run(kTakeTheLock).ok);
  const auto write_once_it_waits = [&] {
    EXPECT_TRUE(
        support::WaitFor([this] { return Sessions("wait_event = 'advisory'") == "1"; }, Soon()));
    holder.Run(
        "set halo.feature_level = 8;"
        "insert into halo_journal values (2, 1, 3, null, null, 0, now(), 7, 7, 'x'); commit");
  };
  EXPECT_EQ(Commit(Guess(), 1, Soon(), write_once_it_waits), CommitOutcome::Kind::kFailed);
}

TEST_F(OptimisticTest, ACancelledCallLeavesAnUnknownOutcome) {
  OpenOurs(url());
  support::Session holder(url());
  ASSERT_TRUE(holder.Run(kTakeTheLock).ok);
  const auto cancel = [this] {
    const std::string cancelled =
        "case when wait_event = 'advisory' then pg_cancel_backend(pid) end";
    EXPECT_TRUE(support::WaitFor([&] { return Sessions(cancelled) == "1"; }, Soon()));
  };
  // Nothing in the error says that it came before the procedure's commit.
  EXPECT_EQ(Commit(Guess(), 1, Soon(), cancel), CommitOutcome::Kind::kUnknown);
}

// A full disk is a PANIC if it strikes while the commit is flushed.
TEST_F(OptimisticTest, AnErrorThatEndsTheSessionLeavesAnUnknownOutcome) {
  Run("create function fail() returns trigger language plpgsql as $$ begin"
      " perform set_config('exit_on_error', (length(new.record) = 2)::text, true);"
      " raise 'no space' using errcode = '53100'; end $$");
  OpenOurs(url());
  Run("create trigger fail before insert on halo_journal for each row execute function fail()");
  EXPECT_EQ(Commit(Guess(), 1), CommitOutcome::Kind::kFailed);
  EXPECT_EQ(Commit(Guess(), 2), CommitOutcome::Kind::kUnknown);
}

TEST_F(OptimisticTest, ItGivesUpOnABusyLockWithoutAnError) {
  OpenOurs(url(), std::chrono::milliseconds(100));
  support::Session holder(url());
  ASSERT_TRUE(holder.Run(kTakeTheLock).ok);
  const OptimisticOutcome outcome = Guess()->CommitIf({}, {}, {}, Soon(), [] {});
  EXPECT_THAT(outcome.commit.why, support::StatusIs(absl::StatusCode::kAborted));
  EXPECT_FALSE(outcome.found.has_value());
}

TEST_F(OptimisticTest, TheWatchdogEndsACallThatATriggerKeepsBusy) {
  OpenOurs(url());
  Run("create function nap() returns trigger language plpgsql"
      " as 'begin perform pg_sleep(60); return new; end';"
      " create trigger nap before insert on halo_journal for each row execute function nap()");
  const Deadline deadline = Soon();
  EXPECT_EQ(Commit(Guess(), 1, deadline), CommitOutcome::Kind::kUnknown);
  EXPECT_FALSE(deadline.HasPassed());
  EXPECT_EQ(Things(), "0");
}

TEST_F(OptimisticTest, ItMissesOnceTheRequiredStandbyIsGone) {
  OpenOnOwnCluster();
  Reconfigure("synchronous_standby_names", "absent");
  OpenOurs(url(), std::chrono::seconds(20), /*requires_standby=*/true);
  const Optimistic transaction = Guess();
  Reconfigure("synchronous_standby_names", "");
  EXPECT_EQ(Commit(transaction), CommitOutcome::Kind::kFailed);
  EXPECT_EQ(Things(), "0");
}

TEST_F(OptimisticTest, AFrozenDatabaseLeavesNoUnknownOutcome) {
  OpenOnOwnCluster();
  ExpectAMissAfter([this] { Reconfigure("default_transaction_read_only", "on"); });
}

TEST_F(OptimisticTest, NoRowCommitsIfATriggerDropsOne) {
  OpenOurs(url());
  Run("create function skip() returns trigger language plpgsql as 'begin return null; end';"
      " create trigger skip before insert on halo_journal for each row when (new.stream_id = 2)"
      " execute function skip()");
  const Optimistic transaction = Guess();
  support::RowBuilder rows(transaction->expected());
  rows.Add(support::kEvents, "", "dropped").Add(support::kThings, "key", "kept");
  EXPECT_EQ(transaction->CommitIf({}, rows.rows(), {}, Soon(), [] {}).commit.kind,
            CommitOutcome::Kind::kFailed);
  EXPECT_EQ(Things(), "0");
}

TEST_F(OptimisticTest, ItMissesOnceItHasExpired) {
  OpenOurs(url(), std::chrono::milliseconds(200));
  const Optimistic transaction = Guess();
  WaitUntil(transaction->expires());
  EXPECT_EQ(Commit(transaction), CommitOutcome::Kind::kFailed);
  EXPECT_EQ(Things(), "0");
}

TEST_F(OptimisticTest, ItsClockIsNotBeforeTheStoresClockAtItsStart) {
  OpenOurs(url());
  Pause(std::chrono::milliseconds(200));  // The bounds of the estimate drift apart.
  for (int i = 0; i < 10; ++i) {
    const Timestamp before = SystemClock().Now();
    EXPECT_GE(ours().BeginOptimistic()->expected().clock->micros, before.micros);
  }
}

// The samples say that the store's clock is ahead, as they do after it was set back.
TEST_F(OptimisticTest, NoRowIsDatedAfterItsCommit) {
  OpenOurs(url(), std::chrono::milliseconds(200));
  for (const auto& [ahead_ms, expected] :
       {std::pair(100, CommitOutcome::Kind::kCommitted), {60'000, CommitOutcome::Kind::kFailed}}) {
    const Duration now = SystemClock().SinceBoot();
    const Timestamp ahead{SystemClock().Now().micros + std::int64_t{ahead_ms} * 1000};
    const Origin origin = Guess()->expected().news.origin;
    dynamic_cast<PostgresJournal&>(ours()).guesser().SawClock(origin, {now, ahead, now});
    EXPECT_EQ(Commit(Guess()), expected);
    EXPECT_EQ(Value("select count(*) from halo_journal where at > now()"), "0");
  }
  EXPECT_EQ(Commit(Guess()), CommitOutcome::Kind::kCommitted) << "the miss has shown the clock";
}

TEST_F(OptimisticTest, ARequestThatArrivesAfterItsDeadlineWritesNothing) {
  OpenThroughProxy();
  const Optimistic transaction = Guess();
  const std::string pids = Value(
      "select array_agg(pid) from pg_stat_activity where datname = current_database()"
      " and application_name = '" +
      Options().application_name + "'");
  proxy().Hold(support::FaultProxy::Direction::kToServer);
  EXPECT_EQ(Commit(transaction, 1, Deadline::After(std::chrono::milliseconds(300))),
            CommitOutcome::Kind::kUnknown);
  proxy().Release();
  const auto has_ended = [&] {
    return Value("select array_agg(pid) @> '" + pids + "' from pg_stat_activity") == "f";
  };
  ASSERT_TRUE(support::WaitFor(has_ended, Soon()));
  EXPECT_EQ(Things(), "0");
}

TEST_F(OptimisticTest, TheCallerWorksBeforeItWaitsForTheLock) {
  OpenOurs(url());
  const Optimistic transaction = Guess();
  support::Session holder(url());
  ASSERT_TRUE(holder.Run(kTakeTheLock).ok);
  EXPECT_EQ(Commit(transaction, 100'000, Deadline::After(std::chrono::seconds(5)),
                   [&holder] { holder.Run("rollback"); }),
            CommitOutcome::Kind::kCommitted);
}

TEST_F(OptimisticTest, AnUnrelatedWarningCostsNeitherTheOutcomeNorTheSession) {
  OpenOurs(url());
  Run("create table writers (pid int);"
      "create function warn() returns trigger language plpgsql as $$ begin"
      " insert into writers values (pg_backend_pid());"
      " raise warning 'must be vacuumed soon'; return null; end $$;"
      "create constraint trigger warn after insert on halo_journal initially deferred"
      " for each row execute function warn()");
  ASSERT_EQ(Commit(Guess()), CommitOutcome::Kind::kCommitted);
  support::AppendOne(ours(), support::kEvents, "", "under the lock");
  EXPECT_EQ(Value("select count(distinct pid) from writers"), "1");
  EXPECT_THAT(support::LogLines(), testing::Contains(testing::HasSubstr("vacuumed soon")).Times(1));
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
