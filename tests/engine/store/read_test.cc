// The results, the clock and the cancellation of reads.

#include "engine/memory/memory.h"
#include "engine/past.h"
#include "engine/store/internals.h"
#include "tests/engine/store/fixture.h"
#include "tests/support/clocks.h"
#include "tests/support/private_directory.h"

namespace engine::inline libhalo {
namespace {

TEST_F(LibraryTest, AReadFailsWithTheErrorThatItsFunctionReturns) {
  const auto refuse = [](const Reader&) { return absl::NotFoundError("no order"); };
  const auto refuse_value = [&](const Reader& state) -> absl::StatusOr<int> {
    return refuse(state);
  };
  EXPECT_THAT(store->Read(refuse), StatusIs(StatusCode::kNotFound));
  EXPECT_THAT(store->Read(refuse_value), StatusIs(StatusCode::kNotFound));
  EXPECT_THAT(PastStore::Open(*store, Tx{1})->Read(refuse), StatusIs(StatusCode::kNotFound));
  Answers answers;
  store->ReadAsync(refuse, answers.NewCallback());
  ASSERT_TRUE(answers.WaitForAll());
  EXPECT_EQ(answers.Count(StatusCode::kNotFound), 1);
  EXPECT_OK(store->Read([](const Reader&) { return absl::OkStatus(); }));
  EXPECT_OK(store->Read([](const Reader& state) { return state.Get(kAccounts, "a"); }));
}

TEST(ScanTest, EndsAtTheErrorOfItsVisitorAndReturnsIt) {
  const Index<int> all(kAccounts, "all", [](int) { return "all"; });
  const auto store = Store::Open(":memory:", {kAccounts, all}).value();
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "1"), kAccounts.Append("b", "-1"),
                            kAccounts.Append("c", "1")}));
  std::string seen;
  const auto check = [&seen](std::string_view key, int sum) {
    seen += key;
    return sum > 0 ? absl::OkStatus() : absl::OutOfRangeError("overdrawn");
  };
  const auto check_entry = [&](std::string_view, std::string_view key, int sum) {
    return check(key, sum);
  };
  ASSERT_OK(store->Read([&](const Reader& state) {
    EXPECT_THAT(
        (std::vector{state.Scan(kAccounts, {}, check), state.Scan(all, "all", {}, check),
                     state.Scan(all, {}, check_entry), state.ForEach(kAccounts, "", check)}),
        testing::Each(StatusIs(StatusCode::kOutOfRange, "overdrawn")));
    EXPECT_OK(state.Scan(kAccounts, {.after = "b"}, check));
    EXPECT_OK(state.ForEach(kAccounts, "none", check));
    EXPECT_EQ(std::exchange(seen, ""), "ababababc");
    const auto is_good = [&](std::string_view key, int sum) { return check(key, sum).ok(); };
    static_assert(std::is_void_v<decltype(state.Scan(kAccounts, {}, is_good))>);
    state.Scan(kAccounts, {}, is_good);
    state.ForEach(kAccounts, "", is_good);
  }));
  EXPECT_EQ(seen, "ababc");
}

TEST_F(LibraryTest, AStopTokenEndsReadsThatWaitForTheDatabase) {
  Sql("alter table halo_journal rename to away");
  Answers answers;
  const std::stop_source stop;
  store->ReadAsync([](const Reader&) {}, answers.NewCallback(), Freshness::kLatest,
                   std::chrono::hours(1), stop.get_token());
  store->NextAsync(kNotes, {}, std::chrono::hours(1), answers.NewCallback(), stop.get_token());
  stop.request_stop();
  ASSERT_TRUE(answers.WaitForAll());
  EXPECT_EQ(answers.Count(StatusCode::kCancelled), 2);
}

class StoreClockTest : public testing::Test {
 protected:
  static Timestamp NowInARead(Store& store) {
    return store.Query([](const Reader& state) { return state.now(); }).value();
  }

  const Timestamp in_2020 = ParseTimestamp("2020-01-01T00:00:00Z").value_or(Timestamp());
  support::WallClock clock{in_2020};
  const std::unique_ptr<support::PrivateDirectory> directory =
      support::PrivateDirectory::Make().value();
};

TEST_F(StoreClockTest, ReadsAndPastStatesFollowTheBackendsClock) {
  const auto open = [&](const Catalogue& catalogue) {
    return std::shared_ptr<Engine>(memory::Open(catalogue, clock));
  };
  const auto store = StoreInternals::Open(open, {kAccounts}).value();
  ASSERT_OK(store->Write(Deposit));
  EXPECT_THAT(FormatTimestamp(NowInARead(*store)), testing::StartsWith("2020-01-01"));
  EXPECT_EQ(store->ReadAsOf(kAccounts, "a", AsOf::Ago(std::chrono::days(1))).value(), 0);
  EXPECT_EQ(store->ReadAsOf(kAccounts, "a", AsOf::Ago({})).value(), 1);
}

TEST_F(StoreClockTest, TheOptionReplacesIt) {
  const StoreOptions options = {.clock = &clock};
  for (const std::string& where : {std::string(":memory:"), directory->path()}) {
    const auto store = Store::Open(where, {kAccounts}, options).value();
    ASSERT_OK(store->Write(Deposit));
    clock.Advance(std::chrono::days(1));
    ASSERT_OK(store->Write(Deposit));
    EXPECT_EQ(NowInARead(*store), clock.Now());
    const AsOf yesterday = AsOf::Ago(std::chrono::days(1));
    EXPECT_EQ(store->ReadAsOf(kAccounts, "a", yesterday).value(), 1);
    clock.Advance(std::chrono::days(1));
    EXPECT_EQ(PastStore::Open(*store, yesterday)->Read(kAccounts, "a").value(), 1) << "it is fixed";
  }
  const AsOf point = AsOf::Ago(std::chrono::days(2));
  EXPECT_EQ(
      PastStore::Open(directory->path(), {kAccounts}, point, options)->Read(kAccounts, "a").value(),
      1);
  EXPECT_THAT(Store::Open("postgresql:///any", {kAccounts}, options).status(),
              StatusIs(StatusCode::kInvalidArgument, HasSubstr("the database's clock")));
}

TEST_F(StoreClockTest, AProgramThatOmitsTheRetentionRemovesNoHistoryThatAnotherKeeps) {
  // Each run ends after a compaction, 100 days after the run before.
  const auto versions_after_run = [&](const StateTable<int>& table, const Changes& changes) {
    clock.Advance(std::chrono::days(100));
    const auto store = Store::Open(directory->path(), {table},
                                   {.compaction_interval = std::chrono::milliseconds(1),
                                    .confirmed_time = clock.Now(),
                                    .clock = &clock})
                           .value();
    EXPECT_OK(Commit(*store, changes));
    support::WaitFor([&] { return store->History(table, "a").value().size() < 4; },
                     Deadline::After(std::chrono::milliseconds(300)));
    return store->History(table, "a").value().size();
  };
  const StateTable<int> for_ever(2, "limits", NumberIn, Duration::zero());
  EXPECT_EQ(versions_after_run(for_ever, Changes(4, for_ever.Put("a", "1"))), 4U);
  EXPECT_EQ(versions_after_run(kLimits, {}), 4U);
  const StateTable<int> for_a_day(2, "limits", NumberIn, std::chrono::days(1));
  EXPECT_TRUE(
      support::WaitFor([&] { return versions_after_run(for_a_day, {}) < 4; }, support::Soon()));
}

}  // namespace
}  // namespace engine::inline libhalo
