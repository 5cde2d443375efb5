#include "engine/postgres/optimistic.h"

#include <absl/strings/str_format.h>

#include "engine/postgres/session.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/poll.h"
#include "tests/support/session.h"

namespace engine::postgres {
namespace {

using Optimistic = std::unique_ptr<OptimisticTransaction>;

constexpr char kTakeTheLock[] =
    "begin; select pg_advisory_xact_lock('halo_journal'::regclass::oid::int4, 0)";

class OptimisticTest : public PostgresTest {
 protected:
  // With the long default pause, a slow machine ends no streak.
  void OpenOurs(const std::string& at, Duration pause = std::chrono::seconds(20),
                Pooler pooler = Pooler::kAuto) {
    Options options = OptionsFor(at);
    options.streak_pause = pause;
    options.pooler = pooler;
    options.wake_ups = false;
    ours_ = Open(support::Streams(), options).value();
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

  void CommitInARow(int commits) {
    for (int i = 0; i < commits; ++i) {
      support::AppendOne(ours(), support::kAudit, "", "entry");
    }
  }
  // Commits until there is a streak. Its guess is right unless the test changes something.
  Optimistic Guess() {
    Optimistic transaction = ours().BeginOptimistic();
    for (const Deadline limit = Soon(); transaction == nullptr && !limit.HasPassed();) {
      CommitInARow(1);
      transaction = ours().BeginOptimistic();
    }
    WaitUntil(*transaction->expected().clock);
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
    return transaction->Commit(rows, deadline, meanwhile).kind;
  }
  std::string Things() { return Value("select count(*) from halo_journal where stream_id = 3"); }

  void ExpectAMissAfter(const std::function<void()>& change) {
    ASSERT_EQ(Commit(Guess()), CommitOutcome::Kind::kCommitted);
    Optimistic transaction = Guess();
    change();
    EXPECT_EQ(Commit(transaction), CommitOutcome::Kind::kFailed);
    transaction.reset();
    EXPECT_EQ(Things(), "1");
    EXPECT_EQ(ours().BeginOptimistic(), nullptr);
  }

  support::FaultProxy& proxy() { return *proxy_; }

 private:
  std::unique_ptr<support::PostgresCluster> cluster_;
  std::unique_ptr<support::FaultProxy> proxy_;
  std::unique_ptr<Engine> ours_;
};

TEST_F(OptimisticTest, AStreakNeedsCommitsOfOursAlone) {
  OpenOurs(url());
  CommitInARow(Streak::kLength - 1);
  support::AppendOne(journal(), support::kEvents, "", "theirs");
  CommitInARow(Streak::kLength - 1);
  EXPECT_EQ(ours().BeginOptimistic(), nullptr);
  CommitInARow(1);
  EXPECT_NE(ours().BeginOptimistic(), nullptr);
}

TEST_F(OptimisticTest, ThereIsNoneWithoutAPauseBehindAPoolerOrBesideAnUnknownStream) {
  const auto has_streak = [this](Duration pause, Pooler pooler) {
    OpenOurs(url(), pause, pooler);
    CommitInARow(Streak::kLength);
    return ours().BeginOptimistic() != nullptr;
  };
  EXPECT_FALSE(has_streak(Duration::zero(), Pooler::kNone));
  EXPECT_FALSE(has_streak(std::chrono::seconds(20), Pooler::kTransaction));
  Run("insert into halo_streams (stream_id, name) values (99, 'newer')");
  EXPECT_FALSE(has_streak(std::chrono::seconds(20), Pooler::kNone));
}

TEST_F(OptimisticTest, ARightGuessCommitsShortAndLongRows) {
  OpenOurs(url());
  for (const std::size_t bytes : {1, 1, 100'000, 100'000, 1}) {
    ASSERT_EQ(Commit(Guess(), bytes), CommitOutcome::Kind::kCommitted);
  }
  const LockedState expected = Guess()->expected();
  const LockedState found = journal().Begin(Soon()).value()->Read({}).value();
  EXPECT_EQ(found.last_tx, Tx{Streak::kLength + 5});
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

TEST_F(OptimisticTest, ItMissesAfterTheSynchronousStandbysChanged) {
  OpenOnOwnCluster();
  ASSERT_EQ(Commit(Guess()), CommitOutcome::Kind::kCommitted);
  const Optimistic transaction = Guess();
  Reconfigure("synchronous_standby_names", "absent");
  EXPECT_EQ(Commit(transaction, 1, Deadline::After(std::chrono::seconds(5))),
            CommitOutcome::Kind::kFailed);
  EXPECT_EQ(Things(), "1");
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
  EXPECT_EQ(transaction->Commit(rows.rows(), Soon(), [] {}).kind, CommitOutcome::Kind::kFailed);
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
  CommitInARow(Streak::kLength);
  Pause(std::chrono::milliseconds(200));  // The bounds of the estimate drift apart.
  for (int i = 0; i < 10; ++i) {
    const Timestamp before = SystemClock().Now();
    EXPECT_GE(ours().BeginOptimistic()->expected().clock->micros, before.micros);
  }
}

TEST_F(OptimisticTest, ARequestThatArrivesAfterItsDeadlineWritesNothing) {
  OpenThroughProxy();
  const Optimistic transaction = Guess();
  proxy().Hold(support::FaultProxy::Direction::kToServer);
  EXPECT_EQ(Commit(transaction, 1, Deadline::After(std::chrono::milliseconds(300))),
            CommitOutcome::Kind::kUnknown);
  proxy().Release();
  const auto has_ended = [this] {
    return Value(
               "select count(*) from pg_stat_activity where datname = current_database()"
               " and application_name = 'halo-server'") == "0";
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

}  // namespace
}  // namespace engine::postgres
