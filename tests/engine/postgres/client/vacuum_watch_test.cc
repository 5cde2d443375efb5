#include "engine/postgres/client/vacuum_watch.h"

#include "engine/postgres/admin/long_transaction.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/session.h"

namespace engine::postgres::inline libhalo {
namespace {

TEST(VacuumWatchTest, TellsHowLongAnotherRoleHasBlockedVacuum) {
  ASSERT_OK_AND_ASSIGN(const auto cluster,
                       support::PostgresCluster::Start({.settings = {{"autovacuum", "off"}}}));
  ASSERT_OK(cluster->CreateRole("halo_app"));
  const auto connection = ConnectForTool(OptionsFor(cluster->Url("postgres", "halo_app"))).value();
  VacuumWatch watch;
  std::chrono::minutes now{};
  const auto minutes_after_three_looks = [&] {
    Duration blocked{};
    for (int look = 0; look < 3; ++look) {
      EXPECT_OK(support::Sql(cluster->Url("postgres"), "select pg_current_xact_id()"));
      blocked = watch.Look(*connection, ++now, Soon()).value();
    }
    return blocked / std::chrono::minutes(1);
  };
  for (const auto& [database, query, minutes] : {std::tuple{"postgres", "select 1", 2},
                                                 {"template1", "select 1", 0},
                                                 {"template1", "select pg_current_xact_id()", 2}}) {
    support::Session stranger(cluster->Url(database));
    ASSERT_TRUE(stranger.Run(std::string("begin isolation level repeatable read;") + query).ok);
    EXPECT_EQ(minutes_after_three_looks(), minutes) << database << ": " << query;
    ASSERT_TRUE(stranger.Run("commit").ok);
    EXPECT_EQ(minutes_after_three_looks(), 0);
  }
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
