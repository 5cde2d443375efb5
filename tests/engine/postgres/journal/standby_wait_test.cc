// These tests cut short a commit's wait for a synchronous standby, and each pins one rule of the
// backend. The sweep (tests/nemesis/sweep) tries every kind of work.

#include "engine/base/reason.h"
#include "engine/base/thread.h"
#include "engine/postgres/pool/session.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/poll.h"

namespace engine::postgres::inline libhalo {
namespace {

constexpr char kWaiting[] = "select count(*) from pg_stat_activity where wait_event = 'SyncRep'";

class StandbyWaitTest : public PostgresTest {
 protected:
  void SetUp() override {
    cluster_ = support::PostgresCluster::Start({.settings = {{"fsync", "off"}}}).value();
    UseCluster(*cluster_);
  }
  void TearDown() override { OpenAgain(); }

  void NameStandby(const std::string& name) {
    ASSERT_OK(cluster_->Set("synchronous_standby_names", name));
    cluster_->Reload();
  }
  // Returns whether a commit was waiting.
  bool CancelWait() {
    return Value(
               "select count(pg_cancel_backend(pid)) from pg_stat_activity where wait_event = "
               "'SyncRep'") != "0";
  }

 private:
  std::unique_ptr<support::PostgresCluster> cluster_;
};

TEST_F(StandbyWaitTest, AMigrationIsNotReportedAsAppliedBeforeTheStandbyHasIt) {
  std::vector<Migration> migrations = EmbeddedMigrations();
  migrations.push_back(
      {static_cast<int>(migrations.size()) + 1, "more.sql", 1, "create table halo_more (a int);"});
  NameStandby("absent");
  std::atomic<bool> has_ended = false;
  const Thread runner("runner", [&] {
    EXPECT_THAT(MigrateTo(migrations, OptionsFor(url()), "").value(),
                testing::ElementsAre("more.sql"));
    has_ended = true;
  });
  EXPECT_TRUE(support::WaitFor([this] { return CancelWait(); }, Soon()));
  const auto waits_again = [&] {
    return has_ended || Value(
                            "select count(*) from pg_stat_activity where wait_event = 'SyncRep'"
                            " and to_regclass('halo_more') is not null") == "1";
  };
  EXPECT_TRUE(support::WaitFor(waits_again, Soon()));
  EXPECT_FALSE(has_ended);
  NameStandby("");
}

TEST_F(StandbyWaitTest, NoTimeoutEndsTheProceduresWait) {
  Run("alter role all set statement_timeout = '1s'");
  Options options = OptionsFor(url());
  options.streak_pause = std::chrono::seconds(20);
  ASSERT_OK_AND_ASSIGN(const auto store, Open(conformance::Streams(), options));
  ASSERT_OK(store->journal().Tails(Soon()));
  NameStandby("absent");
  ASSERT_TRUE(support::WaitFor(
      [this] { return Value("show synchronous_standby_names") == "absent"; }, Soon()));
  const auto transaction = store->journal().BeginOptimistic();
  ASSERT_NE(transaction, nullptr);
  support::RowBuilder rows(transaction->expected());
  rows.Add(support::kEvents, "", "unreplicated");
  const auto outlast_the_timeout = [this] {
    Pause(std::chrono::milliseconds(1500));
    EXPECT_EQ(Value("select count(*) from halo_journal"), "0");
    NameStandby("");
  };
  EXPECT_OK(transaction->CommitIf({}, rows.rows(), {}, Soon(), outlast_the_timeout).commit.why);
}

TEST_F(StandbyWaitTest, AbandonedCommitsKeepTheirPlacesUntilTheyHaveEnded) {
  Options options = OptionsFor(url());
  options.max_conns = 8;  // Two are shared, and writes get one of them.
  ASSERT_OK_AND_ASSIGN(const auto store, Open(conformance::Streams(), options));
  int keys = 0;
  const auto put = [&](Deadline deadline) {
    return store->key_value().Put(std::to_string(++keys), "", {}, deadline);
  };
  ASSERT_OK(put(Soon()));
  NameStandby("absent");
  const auto is_refused = [&] {
    return ReasonOf(put(Deadline::After(std::chrono::milliseconds(500)))) == Reason::kStandbyAway;
  };
  EXPECT_TRUE(support::WaitFor(is_refused, Soon()));
  EXPECT_EQ(Value(kWaiting), "1");
  EXPECT_OK(store->journal().Tails(Soon()));
  NameStandby("");
  EXPECT_TRUE(support::WaitFor([&] { return put(Soon()).ok(); }, Soon()));
}

TEST_F(StandbyWaitTest, WritesOutsideTheJournalGiveUpOnceACommitHasWaitedForLong) {
  KeyValue& rows = engine().key_value();  // The first Open writes too.
  NameStandby("absent");
  for (const char* key : {"waits", "is refused at once"}) {
    EXPECT_EQ(ReasonOf(rows.Put(key, "", {}, Soon())), Reason::kStandbyAway);
  }
  EXPECT_EQ(Value(kWaiting), "1");
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
