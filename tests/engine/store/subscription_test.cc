#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

TEST_F(LibraryTest, SubscriptionResumesFromItsCheckpointAndWaitsForAPeer) {
  Book("a", {1, 2});
  Subscription first = store->Subscribe(kAccounts);
  EXPECT_THAT(NumbersIn(first.Next()), ElementsAre(1, 2));
  EXPECT_THAT(NumbersIn(first.Next(std::chrono::milliseconds(5))), ElementsAre());

  // The subscription alone keeps the peer open.
  Subscription second =
      OpenPeer()->Subscribe(kAccounts, Checkpoint::Parse(first.checkpoint().ToString()).value());
  const Thread writer("writer", [this] { Book("a", {3}); });
  EXPECT_THAT(NumbersIn(second.Next(Duration::max())), ElementsAre(3));
}

TEST_F(LibraryTest, SubscriptionReportsARestoreWhateverTheNewLength) {
  Book("a", {1});
  Subscription earlier = store->Subscribe(kAccounts);
  ASSERT_OK(earlier.Next());
  Book("a", {2, 3});
  Subscription later = store->Subscribe(kAccounts);
  ASSERT_OK(later.Next());
  RestoreTo(1);
  for (const int amount : {4, 5, 6}) {
    Book("a", {amount});
    EXPECT_TRUE(IsHistoryChanged(later.Next().status())) << amount;
  }
  EXPECT_THAT(NumbersIn(earlier.Next()), ElementsAre(4, 5, 6));
}

TEST_F(LibraryTest, NewSubscriberGetsNoPageFromBeforeARestore) {
  Book("a", {1, 2});
  ASSERT_THAT(NumbersIn(store->Subscribe(kAccounts).Next()), ElementsAre(1, 2));
  RestoreTo(1);
  Book("a", {3});
  EXPECT_THAT(NumbersIn(store->Subscribe(kAccounts).Next()), ElementsAre(1, 3));
}

TEST_F(LibraryTest, SubscribersGetALongHistoryOfSmallAndLargeRecordsInOrder) {
  constexpr int kEvents = 5500;
  for (int next = 0; next < kEvents;) {
    Changes changes;
    for (int i = 0; i < 100; ++i, ++next) {
      const std::size_t blanks = next / 600 == 5 ? 20'000 : 0;
      changes.push_back(kNotes.Append(std::to_string(next) + std::string(blanks, ' ')));
    }
    ASSERT_OK(Commit(*store, changes));
  }
  std::vector<Thread> subscribers(12);
  for (Thread& subscriber : subscribers) {
    subscriber = Thread("subscriber", [&] {
      Subscription notes = store->Subscribe(kNotes);
      int expected = 0;
      for (auto page = NumbersIn(notes.Next()); !page.empty(); page = NumbersIn(notes.Next())) {
        ASSERT_TRUE(std::ranges::all_of(page, [&](int number) { return number == expected++; }));
      }
      EXPECT_EQ(expected, kEvents);
    });
  }
}

TEST_F(LibraryTest, SubscriptionReportsThatCompactionPassedIt) {
  ASSERT_OK(Commit(*store, {kLimits.Put("a", "1"), kLimits.Put("a", "2"), kLimits.Put("b", "3")}));
  ASSERT_OK(Compactor(engine->journal(), {}).RaiseTo(kLimits.id(), Position{2}, options.timeout));
  EXPECT_THAT(store->Subscribe(kLimits).Next().status(), StatusIs(StatusCode::kOutOfRange));

  Checkpoint end;
  ASSERT_OK(store->Read([&](const Reader& state) { end = state.End(kLimits); }));
  ASSERT_OK(Commit(*store, {kLimits.Remove("nobody"), kLimits.Remove("a")}));
  const auto records = store->Subscribe(kLimits, end).Next().value();
  ASSERT_EQ(records.size(), 1U);
  EXPECT_NE(records[0].flags & kTombstone, 0);
}

TEST(CheckpointTest, ParsesOnlyWholeCheckpoints) {
  for (const Checkpoint one : {Checkpoint(), Checkpoint(Position{UINT64_MAX}, Digest{1})}) {
    EXPECT_EQ(Checkpoint::Parse(one.ToString()).value(), one);
    EXPECT_EQ(Checkpoint::Parse("\xEF\xBB\xBF" + one.ToString() + " \r\n").value(), one);
  }
  for (const char* text : {"", "7", "-", "7-", "7-00c0ffee", "-7-00c0ffee00c0ffee",
                           "99999999999999999999-00c0ffee00c0ffee", "7-00c0ffee00c0ffeex"}) {
    EXPECT_THAT(Checkpoint::Parse(text).status(), StatusIs(StatusCode::kInvalidArgument)) << text;
  }
}

}  // namespace
}  // namespace engine::inline libhalo
