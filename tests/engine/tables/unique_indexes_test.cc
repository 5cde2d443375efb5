// Two releases of a program share a store, and only one declares a unique index.

#include "engine/tables/unique_indexes.h"

#include "tests/engine/tables/read_models.h"

namespace engine::inline libhalo {
namespace {

class UniqueIndexesTest : public LibraryTest {
 protected:
  std::unique_ptr<Store> OpenWithIndex() const {
    return Store::Open(url, {kAccounts, kLimits, by_limit}).value();
  }
  static auto LacksIndex() {
    return StatusIs(StatusCode::kUnavailable, HasSubstr("unique index by-limit"));
  }

  const UniqueIndex<int> by_limit{kLimits, "by-limit", NumberUnlessZero};
};

TEST_F(UniqueIndexesTest, AProcessWithoutTheIndexPutsNoRowUntilItIsDropped) {
  ASSERT_OK(Commit(*store, {kLimits.Put("a", "1"), kLimits.Put("b", "2")}));
  const auto with_index = OpenWithIndex();
  EXPECT_THAT(Commit(*store, {kAccounts.Append("c", "1"), kLimits.Put("c", "1")}), LacksIndex());
  EXPECT_OK(Commit(*store, {kAccounts.Append("c", "1"), kLimits.Remove("b")}));
  EXPECT_THAT(with_index->DropUniqueIndex(kLimits, "by-limit"),
              StatusIs(StatusCode::kInvalidArgument));

  for (int start = 0; start < 2; ++start) {
    ASSERT_OK(store->DropUniqueIndex(kLimits, "by-limit"));
  }
  EXPECT_OK(Commit(*with_index, {kLimits.Put("d", "4")}));
  EXPECT_OK(Commit(*store, {kLimits.Put("c", "1")}));
  OpenWithIndex();
  EXPECT_THAT(Commit(*store, {kLimits.Put("e", "5")}), LacksIndex());
}

TEST_F(UniqueIndexesTest, APlainIndexOfTheSameNameIsNotEnough) {
  OpenWithIndex();
  const Index<int> plain(kLimits, "by-limit", NumberUnlessZero);
  EXPECT_THAT(Commit(*Store::Open(url, {kLimits, plain}).value(), {kLimits.Put("a", "1")}),
              LacksIndex());
}

TEST_F(UniqueIndexesTest, AWriteRecordsTheIndexAgainAfterARestore) {
  Book("a", {1});
  const auto with_index = OpenWithIndex();
  RestoreTo(1);
  ASSERT_OK(Commit(*with_index, {kLimits.Put("a", "1")}));
  EXPECT_THAT(Commit(*store, {kLimits.Put("b", "1")}), LacksIndex());
}

TEST_F(UniqueIndexesTest, AnIdleProcessRecordsItAgainToo) {
  Book("a", {1});
  const auto with_index = OpenWithIndex();
  RestoreTo(1);
  EXPECT_TRUE(support::WaitFor(
      [&] { return testing::Value(Commit(*store, {kLimits.Put("b", "0")}), LacksIndex()); },
      support::Soon()));
}

TEST_F(UniqueIndexesTest, RowsThatClashAlreadyAreKeptAndNamed) {
  ASSERT_OK(Commit(*store, {kLimits.Put("a", "1"), kLimits.Put("b", "1"), kLimits.Put("c", "1")}));
  store = OpenWithIndex();
  EXPECT_OK(Commit(*store, {kLimits.Put("a", "1")}));
  EXPECT_THAT(Commit(*store, {kLimits.Put("d", "1")}), StatusIs(StatusCode::kAlreadyExists));
  EXPECT_OK(Commit(*store, {kLimits.Put("a", "2")}));
  const StoreHealth health = store->Health();
  ASSERT_EQ(health.clashes.size(), 1U);
  EXPECT_EQ(health.clashes[0].index + " " + health.clashes[0].key, "by-limit 1");
  EXPECT_THAT(health.clashes[0].rows, ElementsAre("b", "c"));
  EXPECT_THAT(store->Metrics(), HasSubstr("halo_index_clashes{index=\"by-limit\"} 1\n"));
  EXPECT_OK(Commit(*store, {kLimits.Remove("c")}));
  EXPECT_THAT(store->Health().clashes, testing::IsEmpty());
}

}  // namespace
}  // namespace engine::inline libhalo
