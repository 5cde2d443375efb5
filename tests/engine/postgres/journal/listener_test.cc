// Wake-ups between two engines on one database.

#include "engine/postgres/journal/listener.h"

#include <algorithm>
#include <atomic>

#include "tests/engine/postgres/fixture.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/logs.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/poll.h"
#include "tests/support/row_builder.h"

namespace engine::postgres::inline libhalo {
namespace {

class ListenerTest : public PostgresTest {
 protected:
  void Subscribe(Options options) {
    options.stats = stats;
    ASSERT_OK_AND_ASSIGN(reader, Open(conformance::Streams(), options));
    subscription = reader->SubscribeToWakeUps(Target());
  }
  WakeUpTarget Target() {
    return {.catch_up =
                [this](const WakeUp& news) {
                  named = news.tx;
                  ++catch_ups;
                },
            .has_watchers =
                [this] {
                  ++looks;
                  return has_watchers.load();
                },
            .listens_on_demand = listens_on_demand,
            .is_falling_behind = [this] { return is_falling_behind.load(); }};
  }
  static bool Becomes(const std::function<bool()>& condition) {
    return support::WaitFor(condition, Soon());
  }
  bool Listens() {
    return Becomes([this] { return stats->is_listening.load(); });
  }
  bool CatchesUp(int times) {
    return Becomes([&] { return catch_ups >= times; });
  }
  static void Commit(Engine& writer) {
    support::AppendOne(writer.journal(), conformance::kThings, "a", "1");
  }

  const std::shared_ptr<Stats> stats = std::make_shared<Stats>();
  std::atomic<int> catch_ups = 0;
  std::atomic<Tx> named = Tx();
  bool listens_on_demand = false;
  std::atomic<bool> is_falling_behind = false;
  std::atomic<int> looks = 0;
  std::atomic<bool> has_watchers = false;
  std::unique_ptr<Engine> reader;
  std::unique_ptr<WakeUpSubscription> subscription;
};

TEST_F(ListenerTest, CommitsOfOthersWakeItAndItsOwnDoNot) {
  ASSERT_NO_FATAL_FAILURE(Subscribe(OptionsFor(url())));
  ASSERT_TRUE(Listens());
  Commit(*reader);
  ASSERT_TRUE(Becomes([&] { return stats->wake_ups_received >= 1; }));
  EXPECT_EQ(catch_ups, 1);
  Commit(engine());
  EXPECT_TRUE(CatchesUp(2));
  EXPECT_EQ(named, Tx{2});
}

TEST_F(ListenerTest, ANotificationThatNamesNothingAsksForACatchUp) {
  ASSERT_NO_FATAL_FAILURE(Subscribe(OptionsFor(url())));
  ASSERT_TRUE(Listens());
  Commit(*reader);
  Run("notify halo_journal");
  EXPECT_TRUE(CatchesUp(2));
}

TEST_F(ListenerTest, ANotificationNamesTheMarkOfALaterPlacedWrite) {
  ASSERT_NO_FATAL_FAILURE(Subscribe(OptionsFor(url())));
  ASSERT_TRUE(Listens());
  Run("insert into halo_durable values (7, 1)");
  Commit(*reader);
  EXPECT_TRUE(Becomes([&] { return named == Tx{7}; }));
}

TEST_F(ListenerTest, OnDemandItHasAConnectionOnlyWhileItIsWanted) {
  listens_on_demand = true;
  ASSERT_NO_FATAL_FAILURE(Subscribe(OptionsFor(url())));
  ASSERT_TRUE(Becomes([&] { return looks >= 3; }));
  EXPECT_EQ(stats->open_connections, 0);
  EXPECT_EQ(catch_ups, 0);
  is_falling_behind = true;
  EXPECT_TRUE(CatchesUp(1));
  is_falling_behind = false;

  subscription->Want();
  ASSERT_TRUE(Listens());
  const auto with_listener = stats->open_connections.load();
  ASSERT_TRUE(Becomes([&] { return stats->open_connections < with_listener; }));
  EXPECT_FALSE(stats->is_listening);
  subscription->Want();
  EXPECT_TRUE(Listens());
}

TEST_F(ListenerTest, CatchesUpAfterEachListen) {
  ASSERT_NO_FATAL_FAILURE(Subscribe(OptionsFor(url())));
  ASSERT_TRUE(Listens());
  ASSERT_EQ(catch_ups, 1);
  Run("select pg_terminate_backend(pid) from pg_stat_activity"
      " where pid <> pg_backend_pid() and datname = current_database()");
  EXPECT_TRUE(CatchesUp(2));
}

TEST_F(ListenerTest, PollsBehindAPoolerOnlyWhileAClientWatches) {
  ASSERT_OK_AND_ASSIGN(const auto pooler, support::PgBouncer::Start(support::SharedCluster()));
  ASSERT_NO_FATAL_FAILURE(Subscribe(OptionsFor(pooler->Through(url()))));
  ASSERT_TRUE(Becomes([&] { return looks >= 3; }));
  EXPECT_EQ(catch_ups, 0);
  has_watchers = true;
  EXPECT_TRUE(CatchesUp(3));
  EXPECT_FALSE(stats->is_listening);
}

TEST_F(ListenerTest, ListensOnTheDirectUrlToWritersBehindAPooler) {
  ASSERT_OK_AND_ASSIGN(const auto pooler,
                       support::PgBouncer::Start(support::SharedCluster(), {.pool_size = 1}));
  Options options = OptionsFor(pooler->Through(url()));
  ASSERT_OK_AND_ASSIGN(const auto writer, Open(conformance::Streams(), options));
  options.direct_url = url();
  ASSERT_NO_FATAL_FAILURE(Subscribe(options));
  ASSERT_TRUE(Listens());
  Commit(*writer);
  EXPECT_TRUE(CatchesUp(2));
}

TEST_F(ListenerTest, PollsWhileItsConnectionIsSilent) {
  const support::PostgresCluster& cluster = support::SharedCluster();
  ASSERT_OK_AND_ASSIGN(const auto proxy,
                       support::FaultProxy::Start(cluster.socket_directory(), cluster.port()));
  ASSERT_NO_FATAL_FAILURE(Subscribe(OptionsFor(proxy->Through(url()))));
  ASSERT_TRUE(Listens());
  has_watchers = true;
  proxy->Hold(support::FaultProxy::Direction::kBoth);
  EXPECT_TRUE(CatchesUp(8));
  EXPECT_FALSE(stats->is_listening);
  proxy->Release();
  EXPECT_TRUE(Listens());
}

TEST_F(ListenerTest, DoesNotTrustAPoolerThatWasDeclaredDirect) {
  ASSERT_OK_AND_ASSIGN(const auto pooler, support::PgBouncer::Start(support::SharedCluster()));
  Options options = OptionsFor(url());
  options.direct_url = pooler->Through(url());
  ASSERT_NO_FATAL_FAILURE(Subscribe(options));
  ASSERT_TRUE(Becomes([&] {
    return catch_ups > 0 || std::ranges::any_of(support::LogLines(), [](const std::string& line) {
             return line.find("fall back to polling") != std::string::npos;
           });
  }));
  EXPECT_EQ(catch_ups, 0);
}

TEST_F(ListenerTest, ListensThroughAPoolerInSessionMode) {
  ASSERT_OK_AND_ASSIGN(const auto pooler,
                       support::PgBouncer::Start(support::SharedCluster(),
                                                 {.settings = {{"pool_mode", "session"}}}));
  Options options = OptionsFor(url());
  options.direct_url = pooler->Through(url());
  ASSERT_NO_FATAL_FAILURE(Subscribe(options));
  EXPECT_TRUE(Listens());
}

TEST_F(ListenerTest, TakesNoneOfOnlyFiveConnections) {
  Options options = OptionsFor(url());
  options.max_conns = 5;
  has_watchers = true;
  ASSERT_NO_FATAL_FAILURE(Subscribe(options));
  EXPECT_TRUE(CatchesUp(3));
  EXPECT_EQ(stats->open_connections, 0);
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
