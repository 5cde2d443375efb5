// A release meets records that its indexes and derived tables were not written for.

#include <new>

#include "tests/engine/tables/read_models.h"

namespace engine::inline libhalo {
namespace {

class ReadModelFaultTest : public LibraryTest {
 protected:
  void SetUp() override {
    support::ExpectErrorLogs();
    LibraryTest::SetUp();
  }

  static std::string NumberUnlessNegative(int number) {
    return number < 0 ? throw std::out_of_range("negative") : std::to_string(number);
  }
  static auto NamesRecord(const std::string& record) {
    return StatusIs(StatusCode::kDataLoss, HasSubstr("record " + record));
  }

  // Writes what the function of kAccounts refuses, and stops its key in a store with `streams`.
  std::unique_ptr<Store> OpenWithStoppedKey(std::vector<Stream> streams) const {
    const EventTable<int> newer(1, "accounts", [](int sum, const Record&) { return sum; });
    EXPECT_OK(Commit(*Store::Open(url, {newer}).value(), {newer.Append("a", "unknown")}));
    return Store::Open(url, std::move(streams), {.stops_only_bad_keys = true}).value();
  }
};

TEST_F(ReadModelFaultTest, OnlyThePresentStatesMustSuitAnIndex) {
  const Index<int> picky(kAccounts, "picky", NumberUnlessNegative);
  Book("a", {-1, 2});
  const auto newer = Store::Open(url, {kAccounts, picky}).value();
  EXPECT_EQ(ReadRows(*newer, picky).value(), "1:a=1 ");
  EXPECT_OK(Commit(*newer, {kAccounts.Append("a", "-5"), kAccounts.Append("a", "5")}));

  Book("b", {-1});
  EXPECT_THAT(ReadRows(*newer, picky, {.prefix = "1"}).status(), NamesRecord("5: picky"));
  EXPECT_EQ(newer->Health().stopped_keys.at(0).key, "b");
  EXPECT_OK(Commit(*newer, {kAccounts.Append("b", "3")}));
  EXPECT_EQ(ReadRows(*newer, picky).value(), "1:a=1 2:b=2 ");
}

TEST_F(ReadModelFaultTest, RowsWithoutAUniqueKeyCanBeRepairedOneByOne) {
  const UniqueIndex<int> picky(kLimits, "picky", NumberUnlessNegative);
  ASSERT_OK(Commit(*store, {kLimits.Put("a", "-1"), kLimits.Put("b", "-2")}));
  ASSERT_OK_AND_ASSIGN(const auto newer, Store::Open(url, {kLimits, picky}));
  EXPECT_EQ(newer->Health().stopped_keys.size(), 2U);
  EXPECT_OK(Commit(*newer, {kLimits.Put("a", "1")}));
  EXPECT_TRUE(IsKeyTaken(picky, Commit(*newer, {kLimits.Put("b", "1")})));
  EXPECT_OK(Commit(*newer, {kLimits.Put("b", "2")}));
  EXPECT_EQ(ReadRows(*newer, picky).value(), "1:a=1 2:b=2 ");
}

TEST_F(ReadModelFaultTest, AStoppedKeyStopsTheReadModelsAndNewUniqueKeys) {
  const UniqueIndex<int> by_balance(kAccounts, "by-balance", NumberUnlessZero);
  const DerivedTable<int> counts(
      kAccounts, "counts", [](const Record&) { return "all"; },
      [](int count, const Record&) { return count + 1; });
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "1"), kAccounts.Append("b", "2")}));
  const auto older = OpenWithStoppedKey({kAccounts, by_balance, counts});
  for (const absl::Status& status :
       {older->Read([&](const Reader& state) { state.Find(by_balance, "7"); }),
        older->Read([&](const Reader& state) { state.Count(by_balance, "2"); }),
        older->Read([&](const Reader& state) { state.CountPrefix(kAccounts, ""); }),
        older->Read(counts, "all").status(), Commit(*older, {kAccounts.Append("c", "7")})}) {
    EXPECT_THAT(status, NamesRecord("3 of accounts"));
  }
  EXPECT_OK(older->Read([&](const Reader& state) { state.CountPrefix(kAccounts, "b"); }));
  EXPECT_OK(Commit(*older, {kAccounts.Append("b", "0")})) << "it gets no new key";
  EXPECT_EQ(older->Health().stopped_keys.back().table, "counts");
  EXPECT_THAT(older->Metrics(), HasSubstr("halo_read_model_stopped{name=\"by-balance\"} 1\n"));
}

TEST_F(ReadModelFaultTest, BesideAStoppedKeyAWriteStillTriesADerivedTablesKeys) {
  const DerivedTable<int> picky(
      kAccounts, "picky", [](const Record& event) { return NumberUnlessNegative(NumberIn(event)); },
      AddNumber);
  const auto older = OpenWithStoppedKey({kAccounts, picky});
  EXPECT_THAT(Commit(*older, {kAccounts.Append("b", "-1")}),
              StatusIs(StatusCode::kInternal, HasSubstr("picky")));
  EXPECT_OK(Commit(*older, {kAccounts.Append("b", "1")}));
}

TEST_F(ReadModelFaultTest, ADerivedTableThatRefusesAStoredEventStopsOnlyItself) {
  const DerivedTable<int> sums(kNotes, "sums", ParityOfEvent, AddNumber);
  const auto running = Store::Open(url, {kAccounts, kNotes, sums}).value();
  ASSERT_OK(Commit(*store, {kNotes.Append("no number")}));
  ASSERT_OK_AND_ASSIGN(const auto restarted, Store::Open(url, {kAccounts, kNotes, sums}));
  for (Store* newer : {running.get(), restarted.get()}) {
    EXPECT_OK(newer->Read(kAccounts, "a"));
    EXPECT_OK(Commit(*newer, {kNotes.Append("1")}));
    EXPECT_THAT(newer->Read(sums, "odd").status(), NamesRecord("1 of notes"));
  }
}

TEST_F(ReadModelFaultTest, AnIndexIsRebuiltAfterItsFunctionRanOutOfMemory) {
  std::atomic<bool> is_short = false;
  const Index<int> index(kAccounts, "index", [&](int balance) {
    return is_short.exchange(false) ? throw std::bad_alloc() : ParityOf(balance);
  });
  const auto peer = Store::Open(url, {kAccounts, index}).value();
  is_short = true;
  Book("a", {1});
  absl::StatusOr<std::string> rows;
  EXPECT_TRUE(
      support::WaitFor([&] { return (rows = ReadRows(*peer, index)).ok(); }, support::Soon()));
  EXPECT_EQ(rows.value_or(""), "odd:a=1 ");
  EXPECT_FALSE(is_short);
}

}  // namespace
}  // namespace engine::inline libhalo
