// Reads of a long history: their memory, their threads, and their end.

#include <malloc.h>
#include <unistd.h>

#include "engine/past.h"
#include "engine/store/key_history.h"
#include "engine/store/turns.h"
#include "tests/engine/store/own_reads.h"

namespace engine::inline libhalo {
namespace {

class LongReadTest : public OwnReadsTest {
 protected:
  LongReadTest() { declared.push_back(watched); }

  Tx Append(int events, std::size_t blanks = 0) const {
    const Changes changes(events, watched.Append("a", "1" + std::string(blanks, ' ')));
    return store->Write([&](const Reader&) { return changes; }).value().tx;
  }

  std::function<void()> on_event = [] {};
  const EventTable<int> watched{9, "watched", [this](int sum, const Record& event) {
                                  on_event();
                                  return AddNumber(sum, event);
                                }};
};

TEST_F(LongReadTest, ReadAsOfKeepsOnlyAFewPagesInMemory) {
  const Tx first = Append(1);
  std::vector<Tx> later(20);
  std::ranges::generate(later, [&] { return Append(30, 100'000); });
  const auto in_use = [] { return mallinfo2().uordblks + mallinfo2().hblkhd; };
  const std::size_t before = in_use();
  std::size_t most = 0;
  on_rows = [&] { most = std::max(most, in_use()); };
  EXPECT_EQ(store->ReadAsOf(watched, "a", first).value(), 1);
  EXPECT_EQ(store->ReadAsOf(watched, "a", later[17]).value(), 1 + 18 * 30);
  EXPECT_LT(most, before + (std::size_t{32} << 20));
}

TEST_F(LongReadTest, ReadAsOfFoldsTheEventsInOrderAndReadsAShortHistoryOnce) {
  const EventTable<int> in_order(1, "accounts", [](int count, const Record& event) {
    return count == NumberIn(event) ? count + 1 : -1;
  });
  for (const std::size_t blanks : {0, 6000}) {
    const auto own = Store::Open(":memory:", {in_order}).value();
    std::map<int, Tx> points;
    for (int next = 0; next < 3500;) {
      Changes changes;
      for (int i = 0; i < 500; ++i) {
        changes.push_back(in_order.Append("a", std::to_string(next++) + std::string(blanks, ' ')));
      }
      points[next] = own->Write([&](const Reader&) { return changes; }).value().tx;
    }
    for (const auto& [count, tx] : points) {
      EXPECT_EQ(own->ReadAsOf(in_order, "a", tx).value(), count);
    }
  }
  const Tx tx = Append(1200);
  const std::uint64_t before = engine->hooked.rows_read();
  EXPECT_EQ(store->ReadAsOf(watched, "a", tx).value(), 1200);
  EXPECT_LE(engine->hooked.rows_read() - before, 1210U);
}

TEST_F(LongReadTest, ALackOfMemoryInATablesFunctionIsNoDamage) {
  const Tx tx = Append(1);
  on_event = [] { throw std::bad_alloc(); };
  EXPECT_THAT(store->ReadAsOf(watched, "a", tx).status(), StatusIs(StatusCode::kResourceExhausted));
  on_event = [] { throw std::runtime_error("oops"); };
  EXPECT_THAT(store->ReadAsOf(watched, "a", tx).status(), StatusIs(StatusCode::kDataLoss));
}

TEST_F(LongReadTest, ALackOfMemoryWhileRowsAreReadFailsOnlyTheCall) {
  const Tx tx = Append(1);
  const std::vector<std::function<absl::Status()>> calls = {
      [&] { return store->ReadAsOf(watched, "a", tx).status(); },
      [&] { return store->History(watched, "a").status(); },
      [&] { return PastStore::Open(*store, tx).status(); },
      [&] { return store->Subscribe(watched).Next().status(); }};
  for (const auto& call : calls) {
    engine->after_rows.Set([] { throw std::bad_alloc(); });
    EXPECT_THAT(call(), StatusIs(StatusCode::kResourceExhausted));
    EXPECT_OK(call());
  }
}

TEST_F(LongReadTest, HistoriesAndPastStatesAreReadOnTheCallersThread) {
  const Tx tx = Append(1);
  ASSERT_OK(Commit(*store, {kLimits.Put("other", "1")}));
  const std::vector<std::function<absl::Status()>> calls = {
      [&] { return store->ReadAsOf(watched, "a", tx).status(); },
      [&] { return store->ReadAsOf(kLimits, "missing", tx).status(); },
      [&] { return store->History(watched, "a").status(); },
      [&] { return PastStore::Open(*store, tx).status(); }};
  for (const auto& call : calls) {
    pid_t reader = 0;
    engine->after_rows.Set([&] { reader = gettid(); });
    EXPECT_OK(call());
    EXPECT_EQ(reader, gettid());
  }
}

TEST_F(LongReadTest, ASubscriberGetsItsRecordWhileManyThreadsOpenPastStates) {
  const Tx tx = Append(1);
  ASSERT_OK(Commit(*store, {kNotes.Append("7")}));
  std::atomic<int> replays = 0;
  std::atomic<bool> is_held = true;
  on_event = [&] {
    ++replays;
    support::WaitFor([&] { return !is_held; }, Deadline::Infinite());
  };
  std::vector<Thread> threads(16);  // They are as many as the store has connections.
  for (Thread& thread : threads) {
    thread = Thread("past", [&] { EXPECT_OK(PastStore::Open(*store, tx)); });
  }
  EXPECT_TRUE(support::WaitFor([&] { return replays > 1; }, support::Soon()));
  support::WaitFor([&] { return replays == 16; }, Deadline::After(std::chrono::milliseconds(500)));
  EXPECT_THAT(NumbersIn(store->Subscribe(kNotes).Next(std::chrono::seconds(5))), ElementsAre(7));
  is_held = false;
}

TEST_F(LongReadTest, StopEndsAReplayAndAFoldAtTheNextRecord) {
  const Tx tx = Append(100);
  for (const bool is_whole_store : {true, false}) {
    on_event = [] {};
    store = Store::Open(url, declared).value();
    std::atomic<int> events = 0;
    std::atomic<bool> is_stopped = false;
    on_event = [&] {
      ++events;
      support::WaitFor([&] { return is_stopped.load(); }, support::Soon());
    };
    Thread caller("past", [&] {
      EXPECT_THAT(is_whole_store ? PastStore::Open(*store, tx).status()
                                 : store->ReadAsOf(watched, "a", tx).status(),
                  StatusIs(StatusCode::kCancelled));
    });
    EXPECT_TRUE(support::WaitFor([&] { return events > 0; }, support::Soon()));
    store->Stop();
    is_stopped = true;
    caller.Join();
    store.reset();
    EXPECT_EQ(events, 1);
  }
}

TEST(TurnsTest, AThreadWaitsForATurnOnlyUntilItsDeadline) {
  Turns turns(1);
  const auto run = [&] { return turns.Run(Deadline::After({}), absl::OkStatus); };
  EXPECT_THAT(turns.Run(support::Soon(), run), StatusIs(StatusCode::kDeadlineExceeded));
  EXPECT_OK(run());
}

}  // namespace
}  // namespace engine::inline libhalo
