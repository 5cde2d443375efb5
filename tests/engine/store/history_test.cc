#include <numeric>

#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

TEST_F(LibraryTest, HistoryReadsOnlyTheKeysRecords) {
  Book("a", {1});
  Book("b", {7, 8, 9});
  Book("a", {2, 3});
  const std::uint64_t before = engine->hooked.rows_read();
  EXPECT_THAT(NumbersIn(store->History(kAccounts, "a")), ElementsAre(1, 2, 3));
  EXPECT_LE(engine->hooked.rows_read() - before, 3U);
  EXPECT_THAT(NumbersIn(store->History(kAccounts, "nobody")), ElementsAre());
  EXPECT_THAT(store->History(kNotes, "a").status(), StatusIs(StatusCode::kInvalidArgument));
}

TEST_F(LibraryTest, HistoryReturnsTheNewestRecordsAcrossPages) {
  std::vector<int> all(2100);
  std::iota(all.begin(), all.end(), 0);
  Changes events;
  for (const int number : all) {
    events.push_back(kAccounts.Append("a", std::to_string(number)));
  }
  for (const auto& one : {OpenPeer(), Store::Open(":memory:", {kAccounts}).value()}) {
    ASSERT_OK(Commit(*one, events));
    for (const int limit : {0, 1, 2, 1000, 1001, 1999, 2100}) {
      EXPECT_EQ(NumbersIn(one->History(kAccounts, "a", limit)),
                std::vector<int>(all.end() - limit, all.end()));
    }
  }
}

TEST_F(LibraryTest, HistoryOfAStateEndsAtItsRemovalAndAtTheFloor) {
  ASSERT_OK(Commit(*store, {kLimits.Put("a", "1"), kLimits.Remove("a"), kLimits.Put("a", "2"),
                            kLimits.Put("a", "3"), kLimits.Put("a", "4")}));
  EXPECT_THAT(NumbersIn(store->History(kLimits, "a")), ElementsAre(2, 3, 4));
  ASSERT_OK(Compactor(engine->journal(), {}).RaiseTo(kLimits.id(), Position{4}, options.timeout));
  EXPECT_THAT(NumbersIn(store->History(kLimits, "a")), ElementsAre(3, 4));
  EXPECT_THAT(NumbersIn(OpenPeer()->History(kLimits, "a")), ElementsAre(3, 4));
}

TEST_F(LibraryTest, HistoryAndSubscriptionsRefuseDamagedRows) {
  Book("a", {1, 2, 3});
  Book("b", {1});
  const auto peer = OpenPeer(std::chrono::seconds(1));
  for (const char* damage : {"update halo_journal set record = '9' where position = 2",
                             "delete from halo_journal where position = 2"}) {
    Sql(damage);
    EXPECT_THAT(peer->History(kAccounts, "a").status(), StatusIs(StatusCode::kDataLoss));
    EXPECT_THAT(peer->Subscribe(kAccounts).Next().status(), StatusIs(StatusCode::kDataLoss));
  }
}

TEST_F(LibraryTest, HistoryRefusesARowOfAnotherHistory) {
  Book("a", {1});
  Book("b", {1});
  const auto peer = OpenPeer(std::chrono::milliseconds(300));
  Sql("update halo_journal set digest = 1 where stream_id = 1 and position = 1");
  EXPECT_FALSE(peer->History(kAccounts, "a").ok());
}

}  // namespace
}  // namespace engine::inline libhalo
