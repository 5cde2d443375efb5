// What is the database's about presence and about who answers; the contract of the seam itself is
// in tests/conformance.

#include "engine/backend/presence.h"

#include <gmock/gmock.h>
#include <libpq-fe.h>

#include "engine/base/reason.h"
#include "engine/base/thread.h"
#include "tests/engine/postgres/fixture.h"

namespace engine::postgres::inline libhalo {
namespace {

using support::StatusIs;

class PresenceTest : public PostgresTest {
 protected:
  absl::StatusOr<Pulse> Beat(const std::string& name) {
    return engine().presence().Beat({name, {}, {}}, Soon());
  }
};

TEST_F(PresenceTest, TheSilentAreForgottenAndTheirRowsRemoved) {
  ASSERT_OK(Beat("old"));
  Run("update halo_beats set at = clock_timestamp() - interval '61 seconds'"
      " where replica = 'old'");
  ASSERT_OK_AND_ASSIGN(const Pulse pulse, Beat("new"));
  ASSERT_EQ(pulse.replicas.size(), 1U);
  EXPECT_EQ(pulse.replicas[0].name, "new");
  EXPECT_EQ(Value("select count(*) from halo_beats"), "1");
}

TEST_F(PresenceTest, TheLastBeatCountsAfterTheClockJumped) {
  ASSERT_OK_AND_ASSIGN(const Pulse first, Beat("a"));
  // Rows that move ahead look like a clock that was set back.
  for (const auto& [shift, rows] : {std::pair{"30 s", "2"}, {"1 day", "1"}, {"-1 day", "1"}}) {
    Run(std::string("update halo_beats set at = at + '") + shift + "'");
    const Pulse pulse = engine().presence().Beat({"a", {}, {}, shift}, Soon()).value();
    ASSERT_EQ(pulse.replicas.size(), first.replicas.size());
    EXPECT_EQ(pulse.replicas[0].version, shift);
    EXPECT_EQ(Value("select count(*) from halo_beats"), rows) << shift;
  }
}

TEST_F(PresenceTest, AHostNameOfAnyBytesFailsNoBeat) {
  const auto pulse = engine().presence().Beat({"a", {}, {}, "", "h\xff'"}, Soon());
  ASSERT_OK(pulse);
  EXPECT_EQ(pulse->replicas[0].host, "h?'");
}

// A later migration can then drop the column while this release runs.
TEST_F(PresenceTest, ABeatNeedsNoFeatureLevel) {
  Run("alter table halo_beats drop column feature_level");
  EXPECT_OK(Beat("a"));
}

TEST_F(PresenceTest, AfterABeatHasMissedAMigrationNoOpenConnectionServes) {
  // The first beat finds out when it connects, and the second on its open connection.
  for (int round = 0; round < 2; ++round) {
    support::AppendOne(journal(), support::kEvents, "", "migrated");
    Run("delete from halo_schema_migrations where version = 9");
    EXPECT_EQ(ReasonOf(Beat("a").status()), Reason::kUnmigrated);
    EXPECT_EQ(ReasonOf(journal().Begin(Soon()).status()), Reason::kUnmigrated);
    ASSERT_OK(Migrate(OptionsFor(url())));
    EXPECT_OK(Beat("a"));
  }
}

TEST_F(PresenceTest, ARowThatIsLockedIsLeftAndHoldsNobodyUp) {
  ASSERT_OK(Beat("old"));
  Run("update halo_beats set at = clock_timestamp() - interval '61 seconds'");
  const std::unique_ptr<PGconn, decltype(&PQfinish)> stranger(PQconnectdb(url().c_str()), PQfinish);
  const std::unique_ptr<PGresult, decltype(&PQclear)> locked(
      PQexec(stranger.get(), "begin; select 1 from halo_beats for update"), PQclear);
  ASSERT_EQ(PQresultStatus(locked.get()), PGRES_TUPLES_OK);
  EXPECT_OK(Beat("new"));
  EXPECT_EQ(Value("select count(*) from halo_beats"), "2");
}

TEST_F(PresenceTest, ALifeIsNotedOnce) {
  ASSERT_OK_AND_ASSIGN(const Life life, engine().presence().NoteLife(Soon()));
  ASSERT_OK_AND_ASSIGN(const Pulse pulse, Beat("a"));
  EXPECT_EQ(pulse.life, life);
  EXPECT_EQ(Value("select count(*) from halo_epoch where isfinite(server_start)"), "1");
  EXPECT_EQ(Value("select epoch from halo_epoch where isfinite(server_start)"),
            std::to_string(life.epoch));
}

TEST_F(PresenceTest, RestoredRowsRaiseTheEpochOnceForAllReplicas) {
  ASSERT_OK_AND_ASSIGN(const auto other, Open(conformance::Streams(), OptionsFor(url())));
  ASSERT_OK(Beat("a"));
  Run("create table epochs as table halo_epoch; create table beats as table halo_beats");
  for (int restore = 0; restore < 2; ++restore) {
    ASSERT_OK_AND_ASSIGN(const Pulse before, Beat("a"));
    ASSERT_OK(other->presence().Beat({"b", {}, {}}, Soon()));
    Run("truncate halo_epoch, halo_beats; insert into halo_epoch table epochs;"
        "insert into halo_beats table beats");
    ASSERT_OK_AND_ASSIGN(const Pulse after, Beat("a"));
    EXPECT_GT(after.life.epoch, before.life.epoch);
    ASSERT_OK_AND_ASSIGN(const Life seen, other->presence().NoteLife(Soon()));
    EXPECT_EQ(seen, after.life);
    EXPECT_EQ(Value("select count(*) from halo_epoch where isfinite(server_start)"), "2");
    ASSERT_OK_AND_ASSIGN(const LeaseAnswer lease,
                         engine().leases().Acquire("l" + std::to_string(restore), "a",
                                                   std::chrono::seconds(30), Soon()));
    EXPECT_EQ(lease.token >> kTokenEpochBits, after.life.epoch);
  }
}

// The server's start and the journal's oid are the same in such a copy.
class DatabaseCopyTest : public PresenceTest {
 protected:
  void SetUp() override {
    UseCluster(support::SharedCluster());
    name_ = Value("select current_database()");
  }

  // Each call is the start of a replica that remembers nothing.
  Life Start() {
    const Life life = engine().presence().NoteLife(Soon()).value();
    OpenAgain();
    return life;
  }

  void ReplaceByCopy() {
    const std::string old = name_ + "_" + std::to_string(++copies_);
    for (const std::string& sql : {"alter database " + name_ + " rename to " + old,
                                   "create database " + name_ + " template " + old}) {
      ASSERT_OK(support::Sql(support::SharedCluster().Url("postgres"), sql));
    }
  }

  std::string name_;
  int copies_ = 0;
};

TEST_F(DatabaseCopyTest, EachCopyIsANewIncarnationOnce) {
  Life before = Start();
  Run("grant connect on database " + name_ + " to postgres");
  EXPECT_EQ(Start(), before);
  for (int copy = 0; copy < 2; ++copy) {
    ReplaceByCopy();
    ASSERT_OK_AND_ASSIGN(const LeaseAnswer lease,
                         engine().leases().Acquire("l" + std::to_string(copy), "a",
                                                   std::chrono::seconds(30), Soon()));
    const Life after = Start();
    EXPECT_GT(after.epoch, before.epoch);
    EXPECT_EQ(lease.token >> kTokenEpochBits, after.epoch);
    EXPECT_EQ(Start(), after);
    EXPECT_EQ(after.origin, before.origin) << "the preceding release must compute the same";
    before = after;
  }
}

TEST_F(DatabaseCopyTest, AnUpgradeBeginsAnIncarnationOnlyInACopy) {
  const std::string as_in_older_releases =
      "delete from halo_epoch where server_start = '-infinity'";
  const Life original = Start();
  Run(as_in_older_releases);
  EXPECT_EQ(Start(), original);
  Run(as_in_older_releases);
  ReplaceByCopy();
  EXPECT_GT(Start().epoch, original.epoch);
}

TEST_F(DatabaseCopyTest, ReplicasThatStartTogetherAgreeOnTheEpoch) {
  const Life original = Start();
  ReplaceByCopy();
  std::vector<Life> lives(4);
  std::vector<Thread> replicas;
  for (Life& life : lives) {
    const std::shared_ptr<Engine> store = Open(conformance::Streams(), OptionsFor(url())).value();
    replicas.emplace_back("replica",
                          [&life, store] { life = store->presence().NoteLife(Soon()).value(); });
  }
  replicas.clear();
  EXPECT_THAT(lives, testing::Each(Start()));
  EXPECT_GT(lives[0].epoch, original.epoch);
}

TEST_F(PresenceTest, ABeatIsAsDurableAsAnAppendWhateverTheRoleSays) {
  Run("alter database " + Value("select current_database()") + " set synchronous_commit = off");
  Run("create function note() returns trigger language plpgsql as $$ begin"
      " if current_setting('synchronous_commit') <> 'on' then raise exception 'weak'; end if;"
      " return new; end $$;"
      "create trigger note before insert or update on halo_beats for each row"
      " execute function note()");
  EXPECT_OK(Beat("a"));
}

// A head that cannot be read is an error, never position 0.
TEST_F(PresenceTest, APolicyThatHidesRowsIsAnErrorAndNoEmptyJournal) {
  ASSERT_OK(support::SharedCluster().CreateRole("halo_hidden"));
  ASSERT_OK(Migrate(OptionsFor(url()), "halo_hidden"));
  auto transaction = Prepared("hidden");
  ASSERT_EQ(transaction->Commit(Soon()).kind, CommitOutcome::Kind::kCommitted);
  transaction.reset();
  ASSERT_OK_AND_ASSIGN(const auto app, Open(conformance::Streams(),
                                            OptionsFor(support::WithRole(url(), "halo_hidden"))));
  ASSERT_OK(app->journal().Tails(Soon()));
  Run("alter table halo_journal enable row level security");
  EXPECT_THAT(app->journal().Tails(Soon()), StatusIs(absl::StatusCode::kPermissionDenied));
  EXPECT_THAT(app->journal().ReadAfter(conformance::FromTheStart(), Soon()),
              StatusIs(absl::StatusCode::kPermissionDenied));
  EXPECT_THAT(app->journal().ReadStream(conformance::kEvents, Position{1}, 1, Soon()),
              StatusIs(absl::StatusCode::kPermissionDenied));
  const auto nothing = [](std::span<const Record>) { return absl::OkStatus(); };
  EXPECT_FALSE(app->journal()
                   .Scan({.after = conformance::FromTheStart(), .through = {}}, nothing, Soon())
                   .ok());
  const auto locked = app->journal().Begin(Soon());
  EXPECT_FALSE(locked.ok() && (*locked)->Read({.after = conformance::FromTheStart()}).ok());
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
