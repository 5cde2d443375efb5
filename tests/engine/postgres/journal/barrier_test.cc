// tests/deploy runs the preceding release itself. Here a session sends what older releases send.

#include "engine/postgres/journal/barrier.h"

#include <future>

#include "engine/postgres/sql/schema.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/poll.h"
#include "tests/support/session.h"

namespace engine::postgres::inline libhalo {
namespace {

// These are the schemas that releases 0.4.0, 0.6.0 and 0.7.0 know.
constexpr int kOldestSchema = 5;
constexpr int kOlderSchema = 7;
constexpr int kPrecedingSchema = 8;

constexpr char kUnlockedInsert[] =
    "insert into halo_journal select 99, count(*) + 1, 1, null, null, 0, now(), 0, 0, 'x'"
    " from halo_journal";
const std::string kLockedAppend = std::string(kLockTheJournal) + ";" + kUnlockedInsert;
const std::string kOldestBeat =
    "insert into halo_heartbeat values ('old', now(), now(), 2, '{}', '{}', '{}', '{}')"
    " on conflict (replica) do update set at = excluded.at";
const std::string kAsOlder = "set local halo.feature_level = 3;";
const std::string kAsPreceding = "set local halo.feature_level = 8;";
constexpr char kWritesRefused[] = "25006";

class BarrierTest : public PostgresTest {
 protected:
  void SetUp() override {
    UseCluster(support::SharedCluster(), kOldestSchema);
    ASSERT_OK(support::SharedCluster().CreateRole("halo_app"));
    ASSERT_OK(MigrateTo(MigrationsUpTo(kOldestSchema), OptionsFor(url()), "halo_app"));
  }

  std::string AsServer() const { return support::WithRole(url(), "halo_app"); }

  bool ReleaseStarts(int known_schema) {
    std::vector<AppliedMigration> applied;
    const support::Rows rows = support::Sql(url(), "table halo_schema_migrations").value();
    for (const auto& row : rows) {
      applied.push_back({std::stoi(row[0]), row[1], std::stoi(row[2])});
    }
    return CheckApplied(MigrationsUpTo(known_schema), applied).ok();
  }

  bool IsRaised() {
    return Value("select min_binary_schema from halo_schema_migrations where version = 8") == "8";
  }

  // Expects that `refuse` makes `is_refused` true only once an open `write` has committed.
  void ExpectWaitFor(const std::string& write, const std::function<bool()>& is_refused,
                     const std::function<absl::Status()>& refuse) {
    support::Session older(url());
    ASSERT_TRUE(older.Run("begin;" + write).ok);
    auto refused = std::async(std::launch::async, refuse);
    EXPECT_TRUE(support::WaitFor([&] { return HasLockWaiter() || is_refused(); }, Soon()));
    EXPECT_FALSE(is_refused());
    older.Run("commit");
    EXPECT_OK(refused.get());
    EXPECT_TRUE(is_refused());
  }
};

TEST_F(BarrierTest, MigrationStopsOlderReleasesButNotThePrecedingOne) {
  ASSERT_OK(Migrate(OptionsFor(url())));
  support::Session older(AsServer(), url());
  EXPECT_FALSE(ReleaseStarts(kOldestSchema));
  EXPECT_FALSE(ReleaseStarts(kOlderSchema));
  EXPECT_EQ(older.Run(kLockedAppend).sqlstate, kWritesRefused);
  EXPECT_FALSE(older.Run(kOldestBeat).ok);
  EXPECT_TRUE(ReleaseStarts(kPrecedingSchema));
  EXPECT_TRUE(older.Run(kAsPreceding + kLockedAppend).ok);
}

TEST_F(BarrierTest, MigrationWaitsForWhatAnOlderReleaseHasBegun) {
  for (const auto& [write, known_schema] :
       {std::pair(kLockedAppend, kOldestSchema), std::pair(kOldestBeat, kOldestSchema),
        std::pair(kAsOlder + kLockedAppend, kOlderSchema)}) {
    UseCluster(support::SharedCluster(),
               known_schema == kOlderSchema ? kPrecedingSchema : kOlderSchema);
    ExpectWaitFor(
        write, [&] { return !ReleaseStarts(known_schema); },
        [this] { return Migrate(OptionsFor(url())).status(); });
  }
}

TEST_F(BarrierTest, AViewOfTheOldHeartbeatsStopsNoMigration) {
  Run("create view replicas as table halo_heartbeat");
  EXPECT_OK(Migrate(OptionsFor(url())));
}

TEST_F(BarrierTest, StopsEveryWriteOfAnOlderReleaseInAPoolersSession) {
  ASSERT_OK(MigrateTo(MigrationsUpTo(kPrecedingSchema), OptionsFor(url()), ""));
  Run("alter database " + Value("select current_database()") +
      " set session_replication_role = replica");
  const auto pooler = support::PgBouncer::Start(support::SharedCluster(), {.pool_size = 1}).value();
  support::Session older(pooler->Through(AsServer()), url());
  const auto expect_writes_to_give = [&](const char* sqlstate) {
    for (const char* write :
         {kLockedAppend.c_str(), "delete from halo_journal where false",
          "update halo_streams set floor = floor", "delete from halo_idempotency",
          "update halo_leases set token = token", "delete from halo_kv",
          "insert into halo_beats select * from halo_beats where false"}) {
      EXPECT_EQ(older.Run(kAsOlder + write).sqlstate, sqlstate) << write;
    }
  };
  expect_writes_to_give("");

  ASSERT_OK(Migrate(OptionsFor(url())));
  expect_writes_to_give(kWritesRefused);
  const auto ours = Open(support::Streams(), OptionsFor(pooler->Through(AsServer()))).value();
  for (int repeat = 0; repeat < 2; ++repeat) {
    EXPECT_EQ(ours->RaiseBarrier(Soon()).value(), repeat == 0);
    support::AppendOne(ours->journal(), support::kEvents, "", "new");
    EXPECT_OK(ours->presence().Beat({"new", {}, {}}, Soon()));
    EXPECT_TRUE(ReleaseStarts(kPrecedingSchema));
    expect_writes_to_give(kWritesRefused);
  }
  EXPECT_TRUE(older.Run(std::string(kUnlockedInsert) + "; delete from halo_kv").ok)
      << "a restore and a person pass";
}

TEST_F(BarrierTest, WaitsForAnAppendThatThePrecedingReleaseHasBegun) {
  ASSERT_OK(Migrate(OptionsFor(url())));
  Engine& ours = engine();
  ExpectWaitFor(
      kAsPreceding + kLockedAppend, [this] { return IsRaised(); },
      [&ours] { return ours.RaiseBarrier(Soon()).status(); });
}

TEST_F(BarrierTest, OnlyAnEngineThatRaisedItRaisesItAgainAfterARestore) {
  ASSERT_OK(Migrate(OptionsFor(url())));
  const auto server = Open(support::Streams(), OptionsFor(url())).value();
  ASSERT_OK(engine().RaiseBarrier(Soon()));
  Run("update halo_schema_migrations set min_binary_schema = 7 where version = 8");
  ASSERT_OK(server->presence().Beat({"server", {}, {}}, Soon()));
  EXPECT_FALSE(IsRaised());
  ASSERT_OK(engine().presence().Beat({"program", {}, {}}, Soon()));
  EXPECT_TRUE(IsRaised());
}

TEST_F(BarrierTest, NamesTheMissingRight) {
  ASSERT_OK(Migrate(OptionsFor(url())));
  const auto ours = Open(support::Streams(), OptionsFor(AsServer())).value();
  Run("revoke update on halo_schema_migrations from halo_app");
  EXPECT_THAT(ours->RaiseBarrier(Soon()),
              support::StatusIs(absl::StatusCode::kPermissionDenied,
                                testing::HasSubstr("postgres::Migrate(options, ROLE)")));
  EXPECT_FALSE(IsRaised());
  ASSERT_OK(Migrate(OptionsFor(url()), "halo_app"));
  EXPECT_OK(ours->RaiseBarrier(Soon()));
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
