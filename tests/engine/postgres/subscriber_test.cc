#include "engine/base/reason.h"
#include "engine/postgres/admin/inspect.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/poll.h"

namespace engine::postgres::inline libhalo {
namespace {

class SubscriberTest : public PostgresTest {
 protected:
  // The publisher is another database of the same server.
  void SetUp() override {
    ASSERT_OK_AND_ASSIGN(cluster_, support::PostgresCluster::Start(
                                       {.settings = {{"wal_level", "logical"}, {"fsync", "off"}}}));
    UseCluster(*cluster_);
    publisher_ = url();
    Run("create publication move for table halo_journal");
    Run("select pg_create_logical_replication_slot('move', 'pgoutput')");
    UseCluster(*cluster_);
    ASSERT_OK(cluster_->CreateRole("halo_app"));
    ASSERT_OK(Migrate(OptionsFor(url()), "halo_app"));
    as_server_ = support::WithRole(url(), "halo_app");
  }

  // The subscription is disabled, as after an error or during a pause.
  void Subscribe() {
    Run("create subscription move connection '" + publisher_ +
        "' publication move with (create_slot = false, copy_data = false, enabled = false)");
  }

  static auto IsRefused() {
    return support::StatusIs(absl::StatusCode::kUnavailable, testing::HasSubstr("a subscription"));
  }

  std::unique_ptr<support::PostgresCluster> cluster_;
  std::string publisher_;
  std::string as_server_;
};

TEST_F(SubscriberTest, CountsAsAStandbyWhileItHasASubscription) {
  const auto running = Open(support::Streams(), OptionsFor(as_server_)).value();
  ASSERT_OK(running->presence().NoteLife(Soon()));
  ASSERT_OK(running->CheckReady(Soon()));
  ASSERT_OK(running->journal().Tails(Soon()));
  Subscribe();
  ASSERT_THAT(Open(support::Streams(), OptionsFor(as_server_)), IsRefused());
  EXPECT_FALSE(Inspect(OptionsFor(as_server_)).value().takes_writes);
  EXPECT_OK(Open(support::Streams(), OptionsFor(publisher_)));

  const auto beat = [&] { return running->presence().Beat({"a", {}, {}}, Soon()).status(); };
  ASSERT_TRUE(support::WaitFor([&] { return ReasonOf(beat()) == Reason::kReadOnly; }, Soon()));
  EXPECT_THAT(running->journal().Begin(Soon()), IsRefused());
  Run("alter subscription move set (slot_name = none)");
  Run("drop subscription move");
  EXPECT_TRUE(support::WaitFor([&] { return beat().ok(); }, Soon()));

  Run("revoke select on pg_subscription_rel from public");
  EXPECT_OK(Open(support::Streams(), OptionsFor(as_server_))) << "a provider may hide them";
}

TEST_F(SubscriberTest, IsRefusedWhenItAppearsBehindAPooler) {
  const auto pooler = support::PgBouncer::Start(*cluster_).value();
  const auto running = Open(support::Streams(), OptionsFor(pooler->Through(as_server_))).value();
  ASSERT_OK(running->journal().Tails(Soon()));
  ASSERT_OK(cluster_->Stop(support::StopMode::kFast));
  ASSERT_OK(cluster_->StartAgain());
  Subscribe();
  Run("alter subscription move enable");
  EXPECT_THAT(running->journal().Tails(Soon()), IsRefused());
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
