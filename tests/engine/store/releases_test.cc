// The gate by release: which release is the oldest that may run, and when that rises.

#include "engine/store/releases.h"

#include "engine/backend/verdict.h"
#include "engine/testing.h"
#include "tests/engine/store/two_releases.h"
#include "tests/support/private_directory.h"

namespace engine::inline libhalo {
namespace {

using std::chrono::hours;

auto IsRetired(StatusCode code = StatusCode::kFailedPrecondition) {
  return StatusIs(code, HasSubstr("has been retired"));
}

class ReleasesTest : public TwoReleasesTest {
 protected:
  absl::StatusOr<std::unique_ptr<Store>> Open(std::uint32_t release,
                                              Duration rollback_time = hours(24)) const {
    return Store::Open(url, {kAccounts, kLimits},
                       {.release = release, .rollback_time = rollback_time});
  }
  std::string Barrier() const {
    return support::SqlValue(url, "select max(min_binary_schema) from halo_schema_migrations")
        .value();
  }
};

TEST_F(ReleasesTest, ANewStoreBeginsAtItsFirstReleaseAndLocksNoToolOut) {
  const auto seven = Open(7).value();
  EXPECT_EQ(OldestRelease(*seven), 7U);
  ASSERT_OK(seven->Write(Deposit));
  const EventTable<int> unread(1, "accounts", [](int, std::string_view) {
    ADD_FAILURE() << "a retired release replays";
    return 0;
  });
  EXPECT_THAT(Store::Open(url, {unread}, {.release = 6}), IsRetired());
  const auto tool = Open(0).value();
  EXPECT_EQ(OldestRelease(*tool), 7U);
  EXPECT_OK(tool->Write(Deposit));
}

TEST_F(ReleasesTest, AProgramWithoutANumberHasNoStreamAndNoRowForTheGate) {
  const auto store = Open(0).value();
  EXPECT_EQ(store->Write(Deposit).value().tx, Tx{1});
  EXPECT_EQ(OldestRelease(*store), 0U);
  EXPECT_EQ(support::SqlValue(url, "select count(*) from halo_streams where name ~ 'rel'").value(),
            "0");
  EXPECT_THAT(RetireReleasesBefore(CoreOf(*store), 1), StatusIs(StatusCode::kFailedPrecondition));
}

TEST_F(ReleasesTest, AProcessOfTheLastLibraryDelaysTheFirstRetirementWhichLocksItOut) {
  ASSERT_OK(Open(0).value()->Write(Deposit));
  auto silent = SilentProcess();
  const auto one = Open(1, Duration::zero()).value();
  EXPECT_EQ(OldestAfterLooking(*one), 0U);
  EXPECT_EQ(Barrier(), "8");
  silent.reset();
  EXPECT_TRUE(support::WaitFor([&] { return Barrier() == "10"; }, support::Soon()));
  EXPECT_EQ(OldestRelease(*one), 1U);
}

TEST_F(ReleasesTest, AToolThatStartsLaterResetsTheCandidate) {
  ASSERT_OK(Open(1));
  const auto two = Open(2).value();
  const auto candidate_is = [&](std::uint32_t release) {
    return support::WaitFor(
        [&] { return two->Read(ReleaseTable(), kReleasesKey).value().candidate == release; },
        support::Soon());
  };
  ASSERT_TRUE(candidate_is(2));
  const auto tool = Open(0).value();
  EXPECT_TRUE(candidate_is(1));
}

TEST_F(ReleasesTest, RetiringAtOnceIsRefusedWhileAnOlderProcessRunsOrNoneWouldBeLeft) {
  auto one = Open(1).value();
  const auto two = Open(2).value();
  EXPECT_THAT(RetireReleasesBefore(CoreOf(*two), 3),
              StatusIs(StatusCode::kFailedPrecondition, HasSubstr("would leave none")));
  EXPECT_THAT(RetireReleasesBefore(CoreOf(*two), 2),
              StatusIs(StatusCode::kFailedPrecondition, HasSubstr("release 1 still runs")));
  one.reset();
  EXPECT_TRUE(support::WaitFor([&] { return RetireReleasesBefore(CoreOf(*two), 2).ok(); },
                               support::Soon()));
  EXPECT_THAT(Open(1), IsRetired());
}

// Nothing wakes the old process, so its view lacks the row when it decides.
TEST_F(ReleasesTest, AProcessThatHasMissedItsRetirementCommitsNothingAndStops) {
  const EventTable<int> sums(1, "accounts", [](int sum, std::string_view) { return sum + 1; });
  const auto one = Store::Open(url, {sums}, {.release = 1}).value();
  const auto two = Open(2).value();
  const auto deposit = [&] {
    return Commit(*one, {sums.Append("a", "1")}, {.timeout = std::chrono::seconds(1)});
  };
  int deposits = 0;
  // A process places its writes only while another one writes too.
  ASSERT_TRUE(support::WaitFor(
      [&] {
        EXPECT_OK(Commit(*two, {kAccounts.Append("b", "1")}));
        deposits += deposit().ok() ? 1 : 0;
        return RuntimeOf(*one).committer().counters().writes.front() > 2;
      },
      support::Soon()));
  support::ExpectErrorLogs();
  ASSERT_OK(Commit(*two, {ChangeOfReleases({.oldest = 2, .candidate = 2, .newest = 2})}));
  EXPECT_THAT(deposit(), IsRetired(StatusCode::kUnavailable));
  EXPECT_THAT(one->Health().ready, IsRetired(StatusCode::kUnavailable));
  EXPECT_EQ(two->Read(kAccounts, "a").value(), deposits);
}

TEST(ReleaseFixtureTest, ATestSetsTheOldestRelease) {
  test::Fixture fixture({kAccounts});
  EXPECT_EQ(OldestRelease(fixture.store()), 0U);
  fixture.SetOldestRelease(7);
  EXPECT_EQ(OldestRelease(fixture.store()), 7U);
}

// One process on a directory, whose clock the test moves.
class RollbackTimeTest : public testing::Test {
 protected:
  struct MovedClock final : Clock {
    Timestamp Now() const override { return SystemClock().Now() + passed.load() + jumped.load(); }
    Duration SinceBoot() const override { return SystemClock().SinceBoot() + passed.load(); }

    std::atomic<Duration> passed = Duration();
    std::atomic<Duration> jumped = Duration();
  };

  void Deploy(std::uint32_t release) {
    store.reset();
    store =
        Store::Open(directory->path() + "/data", {kAccounts}, {.clock = &clock, .release = release})
            .value();
  }
  void Pass(Duration time) {
    clock.passed = clock.passed.load() + time;
    ASSERT_OK(RuntimeOf(*store).clock().Now());  // A process reads it once a minute.
  }
  std::uint32_t OldestAfter(Duration time) {
    Pass(time);
    return OldestAfterLooking(*store, clock.Now());
  }

  const std::unique_ptr<support::PrivateDirectory> directory =
      support::PrivateDirectory::Make().value();
  MovedClock clock;
  std::unique_ptr<Store> store;
};

TEST_F(RollbackTimeTest, ReleasesAreRetiredAfterADayAlthoughNewOnesComeSooner) {
  Deploy(1);
  Deploy(2);
  Pass(hours(13));
  Deploy(3);
  EXPECT_EQ(OldestAfter(hours(10)), 1U);
  EXPECT_EQ(OldestAfter(hours(1)), 2U);
  Deploy(2);
}

TEST_F(RollbackTimeTest, TheStartOfAnOlderReleaseResetsTheCandidate) {
  Deploy(1);
  Deploy(2);
  Deploy(2);
  Pass(hours(23));
  const auto reset = [](const Record& row) { return row.payload.view().starts_with("1 1 "); };
  const auto count_resets = [&] {
    return std::ranges::count_if(store->History(ReleaseTable(), kReleasesKey).value(), reset);
  };
  const auto resets = count_resets();
  Deploy(1);
  EXPECT_EQ(count_resets(), resets + 1);
  Deploy(2);
  EXPECT_EQ(OldestAfter(hours(23)), 1U);
}

TEST_F(RollbackTimeTest, TheTimeInWhichAProgramWithoutANumberMayHaveRunDoesNotCount) {
  Deploy(0);
  ASSERT_OK(store->Write(Deposit));
  Deploy(1);
  Deploy(0);
  Pass(hours(48));
  Deploy(1);
  EXPECT_EQ(OldestAfter(hours(1)), 0U);
}

TEST_F(RollbackTimeTest, AClockThatJumpsAheadRetiresNothing) {
  Deploy(1);
  Deploy(2);
  clock.jumped = hours(48);
  EXPECT_EQ(OldestAfterLooking(*store, clock.Now()), 1U);
}

TEST_F(RollbackTimeTest, TheTimeBeginsAgainOnceALossIsConfirmed) {
  Deploy(1);
  Deploy(2);
  support::ExpectErrorLogs();
  ASSERT_OK(RecordLoss(RuntimeOf(*store).engine(), clock.Now(), support::Soon()));
  Deploy(2);
  EXPECT_EQ(OldestAfter(hours(48)), 1U);
  ASSERT_OK(store->ConfirmRestore());
  EXPECT_EQ(OldestAfter(hours(23)), 1U);
  EXPECT_EQ(OldestAfter(hours(1)), 2U);
}

// The backup has a candidate whose time has passed.
TEST_F(ReleasesTest, ARestoreFromBeforeARetirementLetsTheOldReleaseBackIn) {
  const auto two = Open(2).value();
  const Releases due = {.oldest = 1, .candidate = 2, .since = {1}, .newest = 2};
  ASSERT_OK(Commit(*two, {ChangeOfReleases(due)}));
  ASSERT_EQ(OldestAfterLooking(*two), 2U);
  support::ExpectErrorLogs();
  ASSERT_OK(support::Sql(url, R"sql(lock halo_journal;
    create table restored (like halo_journal including all);
    insert into restored select * from halo_journal where tx < (select max(tx) from halo_journal);
    drop table halo_journal cascade; alter table restored rename to halo_journal)sql"));
  ASSERT_TRUE(support::WaitFor([&] { return OldestRelease(*two) == 1; }, support::Soon()));
  EXPECT_EQ(OldestAfterLooking(*two), 1U);
  EXPECT_OK(Open(1));
}

}  // namespace
}  // namespace engine::inline libhalo
