// Outboxes that send the events of several keys at once.

#include "engine/store/jobs/parallel_outbox.h"

#include "engine/store/jobs/send_window.h"
#include "tests/engine/store/job_fixture.h"
#include "tests/engine/store/receiver.h"
#include "tests/support/seeded_random.h"

namespace engine::inline libhalo {
namespace {

class ParallelOutboxTest : public NumbersJobTest {
 protected:
  static inline const JobOptions kFourKeys = {.longest_pause = std::chrono::milliseconds(1),
                                              .parallel_keys = 4};

  // Appends the numbers from 1 on, each for the key of one letter.
  Receiver::ByKey AppendFor(std::string_view keys) {
    Receiver::ByKey all;
    Changes changes;
    for (const char letter : keys) {
      const std::string key(1, letter);
      changes.push_back(kAccounts.Append(key, std::to_string(all[key].emplace_back(++appended))));
    }
    EXPECT_OK(Commit(*store, changes));
    return all;
  }

  std::unique_ptr<Job> Send(Store& from, const JobOptions& how = kFourKeys) {
    const auto send = [this](const Record& event, Term&) { return receiver.Receive(event); };
    return from.RunOutbox("hook", kAccounts, send, how).value();
  }

  Position Passed() const { return store->JobCheckpoint("hook", kAccounts)->position(); }
  bool AwaitAll() const {
    return support::WaitFor([this] { return Passed() == Position(appended); }, support::Soon());
  }
  bool AwaitTries(int number, int tries = 1) {
    return support::WaitFor([&] { return receiver.TriesOf(number) >= tries; }, support::Soon());
  }

  Receiver receiver;
  int appended = 0;
};

TEST_F(ParallelOutboxTest, SendsAsManyKeysAsItMayAndOneEventOfEach) {
  const Receiver::ByKey all = AppendFor("aabbccddeeff");
  Mutex mutex;
  std::multiset<std::string> sending;
  std::atomic<bool> was_full = false;
  const auto send = [&](const Record& event, Term&) {
    {
      const MutexLock lock(mutex);
      sending.insert(event.key);
      EXPECT_EQ(sending.count(event.key), 1U);
      EXPECT_LE(sending.size(), 4U);
      was_full = was_full || sending.size() == 4;
    }
    EXPECT_TRUE(support::WaitFor([&] { return was_full.load(); }, support::Soon()));
    const MutexLock lock(mutex);
    sending.erase(sending.find(event.key));
    return receiver.Receive(event);
  };
  const auto job = store->RunOutbox("hook", kAccounts, send, kFourKeys).value();
  ASSERT_TRUE(AwaitAll());
  EXPECT_EQ(receiver.received(), all);
}

TEST_F(ParallelOutboxTest, ASlowCallHoldsUpOnlyItsKeyAndAnOrderlyEndRepeatsNothing) {
  AppendFor("abab");
  const auto send = [&](const Record& event, Term& term) {
    const absl::Status status = receiver.Receive(event);
    if (NumberIn(event) == 1) {
      term.WaitUntilEnded(Deadline::Infinite());
    }
    return status;
  };
  auto peer = OpenPeer();
  auto job = peer->RunOutbox("hook", kAccounts, send, kFourKeys).value();
  ASSERT_TRUE(AwaitTries(4));
  AppendFor("c");
  ASSERT_TRUE(AwaitTries(5));
  peer->Stop();
  job.reset();
  EXPECT_EQ(Passed(), Position{2});
  job = Send(*store, {});  // It sends one event after another.
  ASSERT_TRUE(AwaitAll());
  EXPECT_EQ(receiver.received(), (Receiver::ByKey{{"a", {1, 3}}, {"b", {2, 4}}, {"c", {5}}}));
}

TEST_F(ParallelOutboxTest, AFailingKeyHoldsUpNoOtherUntilItIsSkipped) {
  receiver.Refuse({2});
  AppendFor("ababa");
  auto job = Send(*store, {.longest_pause = std::chrono::hours(1), .parallel_keys = 4});
  ASSERT_TRUE(AwaitTries(5));
  ASSERT_TRUE(support::WaitFor([&] { return !job->status().ok(); }, support::Soon()));
  EXPECT_THAT(job->status(), StatusIs(StatusCode::kNotFound, "event 2 of accounts: refused"));
  AppendFor("a");
  ASSERT_TRUE(AwaitTries(6));
  job.reset();
  EXPECT_EQ(Passed(), Position{1});

  job = Send(*store);
  ASSERT_OK(store->SkipEvent("hook", kAccounts, Position{2}));
  ASSERT_TRUE(AwaitAll());
  EXPECT_EQ(receiver.received(), (Receiver::ByKey{{"a", {1, 3, 5, 6}}, {"b", {4}}}));
  EXPECT_TRUE(support::WaitFor([&] { return job->status().ok(); }, support::Soon()));
}

TEST_F(ParallelOutboxTest, AResetRepeatsWhatWasSentAheadOfTheCheckpoint) {
  receiver.Refuse({1});
  AppendFor("ab");
  auto job = Send(*store);
  ASSERT_TRUE(AwaitTries(2));
  job.reset();
  ASSERT_OK(store->ResetJob("hook", kAccounts));
  receiver.Refuse({});
  job = Send(*store);
  ASSERT_TRUE(AwaitAll());
  EXPECT_EQ(receiver.received(), (Receiver::ByKey{{"a", {1}}, {"b", {2, 2}}}));
}

TEST_F(ParallelOutboxTest, ASkipOrAResetCountsWhileAnEarlierEventIsOpen) {
  const EventLog dead(4, "dead");
  const auto parking = Store::Open(url, {kAccounts, dead}, options).value();
  const auto send = [this](const Record& event, Term&) {
    return event.key == "h" ? RetryAfter({}, absl::UnavailableError("busy"))
                            : receiver.Receive(event);
  };
  JobOptions parks = kFourKeys;
  parks.longest_pause = std::chrono::milliseconds(50);
  parks.park_after = 1;
  parks.parked = dead;
  receiver.Refuse({2});
  AppendFor("hx");
  const auto job = parking->RunOutbox("hook", kAccounts, send, parks).value();
  ASSERT_TRUE(
      support::WaitFor([&] { return parking->Health().jobs.at(0).parked == 1; }, support::Soon()));
  ASSERT_OK(parking->SkipEvent("hook", kAccounts, Position{2}));
  AppendFor("x");
  ASSERT_TRUE(AwaitTries(3));
  EXPECT_EQ(receiver.TriesOf(2), 1);

  const auto is_repeated = [&] {
    return parking->ResetJob("hook", kAccounts).ok() && receiver.TriesOf(2) > 1;
  };
  EXPECT_TRUE(support::WaitFor(is_repeated, support::Soon()));
}

TEST_F(ParallelOutboxTest, AReceiverThatIsDownGetsOnlyOneKeyOfEachLaneAndAnotherProcessTries) {
  receiver.Refuse({1, 2, 3, 4, 5, 6});
  AppendFor("abcdef");
  const auto failing = Send(*store);
  ASSERT_TRUE(AwaitTries(4, 3));
  EXPECT_EQ(receiver.TriesOf(5) + receiver.TriesOf(6), 0);
  const auto peer = OpenPeer();
  const auto working = peer->RunOutbox(
      "hook", kAccounts, [](const Record&, Term&) { return absl::OkStatus(); }, kFourKeys);
  EXPECT_TRUE(AwaitAll());
}

// To the store, a leader whose last commits fail is one that was killed.
TEST_F(ParallelOutboxTest, FirstDeliveriesAreInOrderAndCompleteThroughKilledLeaders) {
  support::SeededRandom random;
  std::string keys;
  std::generate_n(std::back_inserter(keys), 6000, [&] { return "aaaabbcdefgh"[random.Below(12)]; });
  const Receiver::ByKey all = AppendFor(keys);
  std::atomic<int> calls = 0;
  const auto send = [&](const Record& event, Term&) {
    return ++calls % 97 == 0 ? absl::UnavailableError("busy") : receiver.Receive(event);
  };
  for (int leader = 0; leader < 3; ++leader) {
    const int last = calls + 1000 + static_cast<int>(random.Below(700));
    auto job = store->RunOutbox("hook", kAccounts, send, kFourKeys).value();
    ASSERT_TRUE(support::WaitFor([&] { return calls >= last || Passed() == Position(appended); },
                                 support::Soon()));
    engine->refuses_writes = true;
    job.reset();
    engine->refuses_writes = false;
  }
  const auto job = store->RunOutbox("hook", kAccounts, send, kFourKeys).value();
  ASSERT_TRUE(AwaitAll());
  Receiver::ByKey firsts = receiver.received();
  for (auto& [key, numbers] : firsts) {
    std::set<int> seen;
    std::erase_if(numbers, [&seen](int number) { return !seen.insert(number).second; });
  }
  EXPECT_TRUE(firsts == all);
}

class SendWindowTest : public testing::Test {
 protected:
  void Add(const std::string& key) {
    Record event;
    event.position = Position{++added};
    event.key = key;
    window.Add(event, Fate::kOpen);
  }

  const JobOptions options = {.parallel_keys = 2};
  SendWindow window{options};
  std::uint64_t added = 0;
};

TEST_F(SendWindowTest, ANamedPauseHoldsAllKeys) {
  Add("a");
  Add("b");
  window.Finish(window.Start().value_or(0),
                RetryAfter(std::chrono::hours(1), absl::InternalError("429")), 1);
  EXPECT_EQ(window.Start(), std::nullopt);
  EXPECT_GT(window.next_start().Remaining(), std::chrono::minutes(59));
  EXPECT_EQ(window.uncommitted(), 0U);
}

TEST_F(SendWindowTest, TheCursorPassesNoOpenEvent) {
  Add("a");
  Add("b");
  const std::uint64_t first = window.Start().value_or(0);
  window.Finish(window.Start().value_or(0), absl::OkStatus(), 0);
  std::size_t passed = 0;
  EXPECT_EQ(window.NextCommit(passed).size(), 1U);
  ASSERT_EQ(passed, 0U);
  window.NoteCommitted();
  window.Finish(first, absl::OkStatus(), 0);
  window.NoteCommitted();
  EXPECT_EQ(window.cursor(), window.end());
}

TEST_F(SendWindowTest, AKeyIsParkedBeforeTheStoreKnowsOfIt) {
  Add("a");
  window.Finish(window.Start().value_or(0), absl::InternalError("500"), 1);
  Add("a");
  EXPECT_EQ(window.Start(), std::nullopt);
  EXPECT_EQ(window.uncommitted(), 2U);
}

}  // namespace
}  // namespace engine::inline libhalo
