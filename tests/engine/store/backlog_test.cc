// Subscribers and jobs that are behind read each record about once, and get none that is gone.

#include "engine/store/call.h"
#include "engine/store/internals.h"
#include "engine/store/padding.h"
#include "engine/store/stream_feed.h"
#include "engine/tables/table_image.h"
#include "tests/engine/store/own_reads.h"

namespace engine::inline libhalo {
namespace {

class BacklogTest : public OwnReadsTest {
 protected:
  BacklogTest() {
    for (std::uint32_t id = 10; id < 30; ++id) {
      declared.push_back(logs.emplace_back(id, "log-" + std::to_string(id)));
    }
  }

  // Begins a purge that does not wait for other processes, like one that has not heard of them yet.
  void AppendPurgePadding() const {
    const std::string padding = std::string(kPurgeKey) + "/0/0";
    const auto transaction = engine->behind->journal().Begin(support::Soon()).value();
    support::RowBuilder rows(transaction->Read({}).value());
    rows.Add(kLimits.id(), padding, "", Position::kBeforeFirst, kTombstone | kStateRecord);
    rows.Add(kLimits.id(), padding, "", Position::kBeforeFirst, kTombstone | kStateRecord);
    ASSERT_OK(transaction->Append(rows.rows(), {}));
    ASSERT_OK(transaction->Commit(support::Soon()).why);
  }

  // The records count from 0, and each write appends `run` of them to the next of the logs.
  void Fill(int records, int run, std::size_t blanks = 0) const {
    for (int next = 0; next < records;) {
      const EventLog& log = logs[next / run % logs.size()];
      Changes changes;
      for (int i = 0; i < run; ++i) {
        changes.push_back(log.Append(std::to_string(next++) + std::string(blanks, ' ')));
      }
      ASSERT_OK(Commit(*store, changes));
    }
  }

  // Returns how many rows the journal has returned for all records. No object lives between calls.
  std::uint64_t CountRowsReadFor(int records) const {
    const std::uint64_t before = engine->hooked.rows_read();
    MergedCheckpoint after;
    for (int next = 0; next < records && !HasFailure();) {
      const auto page = Await<std::vector<Record>>(
          [&](auto done) { store->NextAsync({logs.begin(), logs.end()}, after, {}, done); });
      EXPECT_FALSE(page.value().empty());
      for (const Record& record : page.value()) {
        EXPECT_EQ(NumberIn(record), next++);
        after.Pass(record);
      }
    }
    return engine->hooked.rows_read() - before;
  }

  std::vector<EventLog> logs;
};

TEST_F(BacklogTest, ASubscriberOfTwentyStreamsReadsEachRecordAboutOnce) {
  Fill(12'000, 100);
  EXPECT_LE(CountRowsReadFor(12'000), 13'000U);
}

TEST_F(BacklogTest, SoItDoesIfTheRecordsDoNotFitTheCacheTogether) {
  Fill(2400, 10, 20'000);
  EXPECT_LE(CountRowsReadFor(2400), 2700U);
}

TEST_F(BacklogTest, AJobWhoseCommitsTakeFewEventsReadsEachOnce) {
  Fill(30, 30, 100'000);
  const std::uint64_t before = engine->hooked.rows_read();
  const auto copy = [](const Reader& /*state*/, const Record& event) {
    return Changes{kNotes.Append(std::string(event.payload.view()))};
  };
  const auto job = store->SubscribeAsLeader("copy", logs[0], copy).value();
  ASSERT_TRUE(support::WaitFor([&] { return store->Health().jobs[0].lag == 0U; }, support::Soon()));
  EXPECT_LE(engine->hooked.rows_read() - before, 35U);
  EXPECT_EQ(NumbersIn(store->Subscribe(kNotes).Next()),
            NumbersIn(store->Subscribe(logs[0]).Next()));
}

TEST_F(BacklogTest, APageGoesOnAfterTheRowsThatAnotherSubscriberHasRead) {
  Book("a", {1, 2});
  ASSERT_THAT(NumbersIn(store->Subscribe(kAccounts).Next()), ElementsAre(1, 2));
  Book("a", {3});
  EXPECT_THAT(NumbersIn(store->Subscribe(kAccounts).Next()), ElementsAre(1, 2, 3));
}

TEST_F(BacklogTest, NoSubscriberGetsTheRestOfAPageFromBeforeARestore) {
  ASSERT_OK(Commit(*store, Changes(1999, kNotes.Append("1"))));
  ASSERT_OK(Commit(*store, Changes(600, logs[0].Append("2"))));
  MergedSubscription feed = store->Subscribe({kNotes, logs[0]});
  ASSERT_OK(feed.Next());
  RestoreTo(1);
  ASSERT_OK(Commit(*store, Changes(600, logs[0].Append("3"))));
  EXPECT_EQ(NumbersIn(feed.Next()).back(), 3);
}

TEST_F(BacklogTest, NoSubscriberGetsAPurgedRecordThatAnotherHasRead) {
  ASSERT_OK(Commit(*store, Changes(1500, kLimits.Put("a", "1"))));
  ASSERT_OK(Commit(*store, {kLimits.Remove("a")}));
  Subscription behind = store->Subscribe(kLimits);
  ASSERT_OK(behind.Next());
  ASSERT_OK(store->Subscribe(kLimits, behind.checkpoint()).Next());
  ASSERT_OK(store->Purge(kLimits));
  EXPECT_THAT(store->Subscribe(kLimits).Next().status(), StatusIs(StatusCode::kOutOfRange));
  EXPECT_THAT(behind.Next().status(), StatusIs(StatusCode::kOutOfRange));
}

TEST_F(BacklogTest, NoSubscriberGetsAPurgedRecordThatWasReadDuringThePurge) {
  ASSERT_OK(Commit(*store, {kLimits.Put("a", "1"), kLimits.Remove("a")}));
  // The purge has appended its padding, and reads the rows that it will remove.
  engine->after_rows.Set(
      [this] { EXPECT_EQ(store->Subscribe(kLimits).Next().value().at(0).key, "a"); });
  ASSERT_OK(store->Purge(kLimits));
  EXPECT_THAT(store->Subscribe(kLimits).Next().status(), StatusIs(StatusCode::kOutOfRange));
}

TEST_F(BacklogTest, AProcessThatStartsDuringAPurgeKeepsNoPurgedRecord) {
  ASSERT_OK(Commit(*store, Changes(1500, kLimits.Put("a", "1"))));
  AppendPurgePadding();
  ASSERT_OK(Commit(*store, Changes(1500, kLimits.Put("b", "1"))));
  std::unique_ptr<Store> started;
  const auto skips_padding = [&] {
    started = OpenPeer();
    const ViewPtr view = RuntimeOf(*started).main().Last();
    return TableImage::In(*view, kLimits).purged == Tx();
  };
  ASSERT_TRUE(support::WaitFor(skips_padding, support::Soon()));
  ASSERT_OK(started->Subscribe(kLimits).Next());
  ASSERT_OK(
      Compactor(engine->journal(), {}).RaiseTo(kLimits.id(), Position{1501}, options.timeout));
  EXPECT_THAT(started->Subscribe(kLimits).Next().status(), StatusIs(StatusCode::kOutOfRange));
}

TEST_F(BacklogTest, NoSubscriberGetsARecordThatAnotherProcessHasPurged) {
  ASSERT_OK(Commit(*store, {kLimits.Put("a", "1"), kLimits.Remove("a")}));
  // A subscriber at the start would catch up anyway.
  const Checkpoint after_first = Checkpoint::After(store->Subscribe(kLimits).Next().value().at(0));
  AppendPurgePadding();
  ASSERT_OK(Compactor(engine->journal(), {}).RaiseTo(kLimits.id(), Position{3}, options.timeout));
  EXPECT_THAT(store->Subscribe(kLimits, after_first).Next().status(),
              StatusIs(StatusCode::kOutOfRange));
}

}  // namespace
}  // namespace engine::inline libhalo
