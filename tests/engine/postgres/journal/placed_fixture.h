// Two engines on a journal that has one placed row, and so has a mark.

#pragma once

#include <memory>
#include <string>

#include <gmock/gmock.h>

#include "tests/engine/postgres/fixture.h"
#include "tests/support/placed_call.h"
#include "tests/support/poll.h"

namespace engine::postgres::inline libhalo {

class PlacedRowsTest : public PostgresTest {
 protected:
  using Call = support::PlacedCall;

  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(PostgresTest::SetUp());
    OpenBoth();
  }
  void TearDown() override {
    writer_.reset();
    other_.reset();
    OpenAgain();
  }

  // Begins again on a server that the test may configure.
  void UseOwnCluster() {
    cluster_ = support::PostgresCluster::Start({.settings = {{"fsync", "off"}}}).value();
    UseCluster(*cluster_);
    OpenBoth();
  }
  void NameStandby(const std::string& name) {
    ASSERT_OK(cluster_->Set("synchronous_standby_names", name));
    cluster_->Reload();
    // The checkpointer tells the sessions whether to wait, and reads the settings before its work.
    ASSERT_TRUE(
        support::WaitFor([&] { return Value("show synchronous_standby_names") == name; }, Soon()));
    Run("checkpoint");
  }
  bool HasStandbyWaiter() {
    return Value("select count(*) from pg_stat_activity where wait_event = 'SyncRep'") != "0";
  }

  static absl::Status Place(Journal& journal) {
    return Call(journal).Add(support::kThings, "key", "placed").Commit().commit.why;
  }

  // The session of `call` ends between its two commits.
  void DieBeforeTheMark(Call& call) {
    Run(support::BeforeEachMark("perform pg_terminate_backend(pg_backend_pid()), pg_sleep(20)"));
    EXPECT_EQ(call.Commit().commit.kind, CommitOutcome::Kind::kUnknown);
    Run("drop trigger before_mark on halo_durable");
    EXPECT_EQ(Value("select max(tx) - halo_mark() from halo_journal"), "1");
  }
  void LeaveUnmarkedRow() { DieBeforeTheMark(Call(writer()).Add(support::kThings, "key", "late")); }

  static Tx LastTxOf(Journal& journal) { return support::EndsOf(journal).last_tx; }
  Journal& writer() { return writer_->journal(); }
  Journal& other() { return other_->journal(); }

  std::unique_ptr<support::PostgresCluster> cluster_;
  std::unique_ptr<Engine> writer_;
  std::unique_ptr<Engine> other_;

 private:
  void OpenBoth() {
    writer_ = support::OpenPatient(url());
    other_ = support::OpenPatient(url());
    ASSERT_OK(Place(writer()));
  }
};

}  // namespace engine::postgres::inline libhalo
