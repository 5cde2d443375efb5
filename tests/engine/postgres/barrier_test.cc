// tests/deploy runs the older releases themselves. Here a session sends what they send.

#include "engine/postgres/barrier.h"

#include <future>

#include "engine/lineage.h"
#include "engine/postgres/loader.h"
#include "engine/postgres/schema.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/poll.h"
#include "tests/support/session.h"

namespace engine::inline halo::postgres {
namespace {

constexpr char kUnlockedInsert[] =
    "insert into halo_journal select 99, count(*) + 1, 1, null, null, 0, now(), 0, 0, 'x'"
    " from halo_journal";
const std::string kOlderAppend = std::string(kLockTheJournal) + ";" + kUnlockedInsert;
const std::string kOlderBeat =
    "insert into halo_heartbeat values ('old', now(), now(), 2, '{}', '{}', '{}', '{}')"
    " on conflict (replica) do update set at = excluded.at";

class BarrierTest : public PostgresTest {
 protected:
  void SetUp() override {
    UseCluster(support::SharedCluster(), 5);
    ASSERT_OK(support::SharedCluster().CreateRole("halo_app"));
    ASSERT_OK(MigrateTo(MigrationsUpTo(5), OptionsFor(url()), "halo_app"));
  }

  std::string AsServer() const { return support::WithRole(url(), "halo_app"); }

  bool OlderReleaseStarts() {
    std::vector<AppliedMigration> applied;
    const support::Rows rows = support::Sql(url(), "table halo_schema_migrations").value();
    for (const auto& row : rows) {
      applied.push_back({std::stoi(row[0]), row[1], std::stoi(row[2])});
    }
    return CheckApplied(MigrationsUpTo(5), applied).ok();
  }
};

TEST_F(BarrierTest, StopsAnOlderReleaseThatSharesThePoolersSession) {
  ASSERT_OK(Migrate(OptionsFor(url())));
  Run("alter database " + Value("select current_database()") +
      " set session_replication_role = replica");
  const auto pooler = support::PgBouncer::Start(support::SharedCluster(), {.pool_size = 1}).value();
  const auto ours = Open(support::Streams(), OptionsFor(pooler->Through(AsServer()))).value();
  support::Session older(pooler->Through(AsServer()), url());
  ASSERT_OK(ours->RequireLevel(0, Soon()));
  EXPECT_EQ(ours->required_level(), 0U);
  EXPECT_TRUE(OlderReleaseStarts() && older.Run(kOlderAppend).ok && older.Run(kOlderBeat).ok);
  Run("delete from halo_heartbeat");

  for (int repeat = 0; repeat < 2; ++repeat) {
    ASSERT_OK(ours->RequireLevel(kLineageLevel, Soon()));
    EXPECT_EQ(ours->required_level(), kLineageLevel);
    support::AppendOne(ours->journal(), support::kEvents, "", "new");
    EXPECT_OK(ours->presence().Beat({"new", {}, kLineageLevel, {}}, Soon()));
    EXPECT_FALSE(OlderReleaseStarts());
    EXPECT_EQ(older.Run(kOlderAppend).sqlstate, "25006");
    EXPECT_EQ(older.Run(kOlderBeat).sqlstate, "25006");
  }
  EXPECT_TRUE(older.Run(kUnlockedInsert).ok) << "a restore passes";
}

TEST_F(BarrierTest, WaitsForWhatAnOlderReleaseHasBegun) {
  ASSERT_OK(Migrate(OptionsFor(url())));
  Engine& ours = engine();
  for (const std::string& write : {kOlderAppend, kOlderBeat}) {
    Run(SetBarrierSql(0).sql);
    support::Session older(url());
    ASSERT_TRUE(older.Run("begin;" + write).ok);
    auto raised = std::async([&] { return ours.RequireLevel(kLineageLevel, Soon()); });
    EXPECT_TRUE(support::WaitFor([&] { return HasLockWaiter() || !OlderReleaseStarts(); }, Soon()));
    EXPECT_TRUE(OlderReleaseStarts());
    older.Run("commit");
    EXPECT_OK(raised.get());
  }
}

TEST_F(BarrierTest, NamesTheMissingMigrationOrRight) {
  const auto needs_migrate = support::StatusIs(absl::StatusCode::kFailedPrecondition,
                                               testing::HasSubstr("postgres::Migrate"));
  const auto ours = Open(support::Streams(), OptionsFor(AsServer())).value();
  EXPECT_THAT(ours->RequireLevel(0, Soon()), needs_migrate);
  EXPECT_THAT(ours->RequireLevel(kLineageLevel, Soon()), needs_migrate);
  ASSERT_OK(Migrate(OptionsFor(url())));
  Run("revoke update on halo_schema_migrations from halo_app");
  EXPECT_THAT(ours->RequireLevel(kLineageLevel, Soon()), needs_migrate);
  ASSERT_OK(Migrate(OptionsFor(url()), "halo_app"));
  EXPECT_FALSE(ours->RequireLevel(kLineageLevel + 1, Soon()).ok());
  EXPECT_TRUE(OlderReleaseStarts());
  EXPECT_OK(ours->RequireLevel(kLineageLevel, Soon()));
}

TEST_F(BarrierTest, ANewDatabaseHasItUntilALoadLiftsIt) {
  UseCluster(support::SharedCluster());
  ASSERT_OK(Migrate(OptionsFor(url()), "halo_app"));
  EXPECT_EQ(engine().required_level(), kLineageLevel);
  for (const bool commits : {false, true}) {
    const auto loader = BeginLoad(support::Streams(), OptionsFor(AsServer())).value();
    EXPECT_EQ(loader->required_level(), kLineageLevel);
    ASSERT_OK(loader->SetRequiredLevel(0));
    ASSERT_OK(commits ? loader->Commit() : absl::OkStatus());
    EXPECT_EQ(OlderReleaseStarts(), commits);
  }
}

}  // namespace
}  // namespace engine::inline halo::postgres
