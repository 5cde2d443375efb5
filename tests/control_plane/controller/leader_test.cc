// Which replica runs the controller.

#include "tests/control_plane/controller/site.h"

namespace plane {
namespace {

class LeaderTest : public Site {
 protected:
  static bool Leads(const Replica& replica) {
    return MetricOf(replica, R"(halo_leader{lease="controller"})") == 1;
  }
  std::string Lease(const std::string& column) {
    return Must(support::SqlValue(
        store->owner_url(), "select " + column + " from halo_leases where name = 'controller'"));
  }
};
ON_STORES(LeaderTest, "Postgres");

TEST_P(LeaderTest, C40KC15AnotherReplicaShowsTheVerdictAndTakesOverAfterAKill) {
  flags["leader-lease-ttl"] = "3s";
  clickhouse.Set("opus-canary", "error_rate", "cli", WorseSamples());
  Start();
  ASSERT_TRUE(Eventually([this] { return Events().Count() > 0; }));
  Replica other = StartAnother();
  ASSERT_TRUE(Eventually([&] { return Leads(a()) != Leads(other); }));
  if (Leads(other)) {
    std::swap(a(), other);  // A stalled machine can cost a lease this short.
  }
  const std::string token = Lease("token");
  clickhouse.SetDown(true);
  a().server->Kill();
  EXPECT_EQ(other.Get("/api/v1/experiments").At("/0/verdict/verdict"), "rollback");
  EXPECT_TRUE(Eventually([&] { return MetricOf(other, "halo_controller_ticks_total") > 0; }));
  EXPECT_TRUE(Eventually([&] { return Leads(other) && Lease("token > " + token) == "t"; }));
}

TEST_P(LeaderTest, C41ACleanStopCancelsTheTickAndHandsTheLeaseOver) {
  flags["leader-lease-ttl"] = "1h";
  clickhouse.Hold(true);
  Start();
  ASSERT_TRUE(Eventually([this] { return !clickhouse.requests().empty(); }));
  EXPECT_FALSE(Leads(StartAnother()));
  StopA();
  clickhouse.Hold(false);
  EXPECT_EQ(RunTick(), 0);
  EXPECT_TRUE(Leads(a()));
}

// ElectorTest shows on a test's clock that this happens before the lease expires.
TEST_P(LeaderTest, C42ALeaderWithoutItsDatabaseStepsDown) {
  flags["lease-ttl"] = "1s";
  RunTick();
  TakeStoreAway();
  EXPECT_TRUE(Eventually([this] { return !Leads(a()); }));
}

TEST_P(LeaderTest, ABrokenAuditDoesNotStopItsKill) {
  Write("policy/a.yaml", GuardedExperiment("exp-a"));
  MakeWorse("exp-a");
  Must(support::Sql(store->owner_url(),
                    "alter table halo_journal add constraint c check (stream_id <> 1) not valid"));
  EXPECT_EQ(RunTick(), 0);
  EXPECT_EQ(a().Get("/api/v1/killswitch").At("/killed/0/experiment"), "exp-a");
  Must(support::Sql(store->owner_url(), "alter table halo_journal drop constraint c"));
  EXPECT_TRUE(
      Eventually([this] { return a().Post("/api/v1/experiments/exp-a/unkill").status == 200; }));
  EXPECT_EQ(a().Get("/api/v1/audit").At("/entries/0/actor"), "halo-controller");
  const auto verified =
      Must(support::RunHalo({"audit", "verify", store->flags()[0], store->flags()[1]}));
  EXPECT_EQ(verified.exit.code, 0) << verified.err;
}

}  // namespace
}  // namespace plane
