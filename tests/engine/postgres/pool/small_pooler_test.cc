// The backend behind a pooler that has few server connections.

#include "engine/base/thread.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/poll.h"
#include "tests/support/session.h"

namespace engine::postgres::inline libhalo {
namespace {

class SmallPoolerTest : public PostgresTest {
 protected:
  void SetUp() override {
    PostgresTest::SetUp();
    pooler_ = support::PgBouncer::Start(support::SharedCluster(), {.pool_size = 1}).value();
    pooled_ = Open(support::Streams(), OptionsFor(pooled_url())).value();
  }

  std::string pooled_url() const { return pooler_->Through(url()); }
  Engine& pooled() { return *pooled_; }

 private:
  std::unique_ptr<support::PgBouncer> pooler_;
  std::unique_ptr<Engine> pooled_;
};

TEST_F(SmallPoolerTest, ACursorThatAnEarlierCommitLeftBehindFailsNoWrite) {
  ASSERT_OK(support::Sql(pooled_url(), "declare halo_deadline cursor with hold for select 1"));
  support::AppendOne(pooled().journal(), support::kEvents, "", "written");
  EXPECT_EQ(Value("select count(*) from halo_journal"), "1");
}

TEST_F(SmallPoolerTest, AWriteThatWaitsForALockLetsReadersThrough) {
  ASSERT_OK(pooled().key_value().Put("key", "first", {}, Soon()));
  support::Session holder(url());
  ASSERT_TRUE(holder.Run("begin; select from halo_kv for update").ok);
  const Thread writer("writer",
                      [this] { EXPECT_OK(pooled().key_value().Put("key", "second", {}, Soon())); });
  const auto waits = [this] {
    return Value(
               "select count(*) from pg_stat_activity where datname = current_database() and "
               "wait_event_type = 'Lock'") == "1";
  };
  EXPECT_TRUE(support::WaitFor(waits, Soon()));
  EXPECT_OK(support::Sql(pooled_url(), "select 1"));
  ASSERT_TRUE(holder.Run("commit").ok);
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
