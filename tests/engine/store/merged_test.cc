// Subscriptions and jobs of several streams.

#include "engine/checkpoint.h"
#include "engine/store/call.h"
#include "engine/subscription.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

std::vector<int> DrainNumbers(MergedSubscription& feed) {
  std::vector<int> all;
  for (std::vector<int> page = {0}; !page.empty();) {
    page = NumbersIn(feed.Next());
    EXPECT_LE(page.size(), 1000U);
    all.insert(all.end(), page.begin(), page.end());
  }
  return all;
}

TEST_F(LibraryTest, SeveralStreamsComeInCommitOrderAcrossPages) {
  std::vector<int> written;
  for (const int count : {2, 1500, 3, 1200}) {
    Changes changes;
    for (int i = 0; i < count; ++i) {
      changes.push_back(
          kAccounts.Append("a", std::to_string(written.emplace_back(written.size()))));
    }
    ASSERT_OK(Commit(*store, changes));
    ASSERT_OK(
        Commit(*store, {kNotes.Append(std::to_string(written.emplace_back(written.size())))}));
    ASSERT_OK(
        Commit(*store, {kLimits.Put("a", std::to_string(written.emplace_back(written.size())))}));
  }
  std::vector<int> seen;
  std::string saved = MergedCheckpoint().ToString();
  for (std::vector<int> page = {0}; !page.empty();) {
    auto feed =
        store->Subscribe({kNotes, kLimits, kAccounts}, MergedCheckpoint::Parse(saved).value());
    page = NumbersIn(feed.Next());
    seen.insert(seen.end(), page.begin(), page.end());
    saved = feed.checkpoint().ToString();
  }
  EXPECT_EQ(seen, written);
}

TEST_F(LibraryTest, ShortPageOfLargeRecordsHoldsTheOtherStreamsBack) {
  std::vector<int> written;
  for (int i = 0; i < 12; ++i) {
    ASSERT_OK(Commit(*store, {kNotes.Append(std::to_string(written.emplace_back(i)) +
                                            std::string(1'000'000, ' '))}));
  }
  Book("a", {written.emplace_back(12)});
  MergedSubscription feed = store->Subscribe({kAccounts, kNotes});
  EXPECT_EQ(DrainNumbers(feed), written);
}

TEST_F(LibraryTest, OneWriteComesInTheOrderOfItsStreamsAndWakesAWaitingSubscriber) {
  MergedSubscription feed = store->Subscribe({kNotes, kAccounts});
  ASSERT_OK(
      Commit(*store, {kNotes.Append("3"), kAccounts.Append("a", "1"), kAccounts.Append("b", "2")}));
  EXPECT_THAT(DrainNumbers(feed), ElementsAre(1, 2, 3));
  const auto next = Await<std::vector<Record>>([&](auto done) {
    store->NextAsync({kNotes, kAccounts}, feed.checkpoint(), std::chrono::hours(1), done);
    EXPECT_OK(Commit(*store, {kNotes.Append("4")}));
  });
  EXPECT_THAT(NumbersIn(next), ElementsAre(4));
}

TEST_F(LibraryTest, SubscriberOfSeveralStreamsIsToldOfARestoreOfAnyOfThem) {
  Book("a", {1});
  ASSERT_OK(Commit(*store, {kNotes.Append("2")}));
  MergedSubscription feed = store->Subscribe({kAccounts, kNotes});
  ASSERT_THAT(DrainNumbers(feed), ElementsAre(1, 2));
  RestoreTo(1);
  Book("a", {3});
  EXPECT_TRUE(IsHistoryChanged(feed.Next().status()));
}

TEST_F(LibraryTest, WrongListsOfStreamsAreRefused) {
  MergedCheckpoint of_limits;
  of_limits.Set(kLimits.id(), {Position{1}, Digest{1}});
  for (const absl::Status& status :
       {store->Subscribe(std::vector<Stream>()).Next().status(),
        store->Subscribe({kNotes, kNotes}).Next().status(),
        store->Subscribe({kNotes, Store::AuditLog()}).Next().status(),
        store->Subscribe({kNotes, kAccounts}, of_limits).Next().status(),
        store->SubscribeAsLeader("job", {kNotes, kLimits}, {}).status()}) {
    EXPECT_THAT(status, StatusIs(StatusCode::kInvalidArgument));
  }
}

TEST(MergedCheckpointTest, ATextThatIsCutOffOrChangedIsRefused) {
  MergedCheckpoint checkpoint;
  checkpoint.Set(StreamId{1}, {Position{42}, Digest{0xc0ffee}});
  checkpoint.Set(StreamId{7}, {Position{1}, Digest{1}});
  const std::string text = checkpoint.ToString();
  EXPECT_EQ(MergedCheckpoint::Parse("\xEF\xBB\xBF" + text + "\r\n").value(), checkpoint);
  for (std::size_t size = 0; size < text.size(); ++size) {
    EXPECT_FALSE(MergedCheckpoint::Parse(text.substr(0, size)).ok()) << size;
  }
  EXPECT_FALSE(MergedCheckpoint::Parse(Checkpoint().ToString()).ok());
}

TEST_F(LibraryTest, LeaderOfSeveralStreamsReactsInOrderAndCanGainAStream) {
  const auto append_digit = [](const Reader& state, const Record& event) {
    return Changes{
        kLimits.Put("digits", std::to_string(10 * state.Get(kLimits, "digits") + NumberIn(event)))};
  };
  const auto await = [&](int digits) {
    support::WaitFor([&] { return store->Read(kLimits, "digits").value() >= digits; },
                     support::Soon());
    EXPECT_EQ(store->Read(kLimits, "digits").value(), digits);
  };
  Book("a", {1});
  auto job = store->SubscribeAsLeader("digits", kAccounts, append_digit).value();
  await(1);
  job.reset();
  ASSERT_OK(Commit(*store, {kNotes.Append("2")}));
  Book("a", {3});
  ASSERT_OK(Commit(*store, {kNotes.Append("4")}));
  job = store->SubscribeAsLeader("digits", {kNotes, kAccounts}, append_digit).value();
  await(1234);
  EXPECT_TRUE(support::WaitFor([&] { return store->Health().jobs.size() == 1; }, support::Soon()));
  EXPECT_EQ(store->Health().jobs.at(0).lease, "digits/accounts.notes");
  EXPECT_EQ(store->Health().jobs.at(0).lag, 0U);
  ASSERT_OK(store->ResetJob("digits", {kAccounts, kNotes}));
  await(12341234);
  job.reset();
  ASSERT_OK(store->RemoveJob("digits", {kAccounts, kNotes}));
  EXPECT_TRUE(support::WaitFor([&] { return store->Health().jobs.empty(); }, support::Soon()));
  EXPECT_THAT(store->RemoveJob("digits", {kAccounts}), StatusIs(StatusCode::kNotFound));
}

}  // namespace
}  // namespace engine::inline libhalo
