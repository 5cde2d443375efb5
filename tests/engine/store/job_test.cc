#include "engine/base/await.h"
#include "engine/store/jobs/leased_job.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

Decision AddToTotal(const Reader& state, const Record& event) {
  return Changes{
      kLimits.Put("total", std::to_string(AddNumber(state.Get(kLimits, "total"), event)))};
}

// Returns the total once it has reached `least`.
int AwaitTotal(Store& store, int least) {
  int total = 0;
  support::WaitFor([&] { return (total = store.Read(kLimits, "total").value()) >= least; },
                   support::Soon());
  return total;
}

TEST_F(LibraryTest, FormerLeaderCannotWrite) {
  const auto fence = std::make_shared<Awaited<Fence>>();
  auto job = store->RunAsLeader("job", [&](Term& term) {
    EXPECT_OK(Commit(*store, {kNotes.Append("")}, {.fence = term.fence()}));
    fence->Set(term.fence());
    term.WaitUntilEnded(Deadline::Infinite());
    return absl::OkStatus();
  });
  const Fence former = fence->Wait(support::Soon()).value();
  EXPECT_TRUE(job.value()->is_leading());
  job->reset();
  EXPECT_TRUE(IsFenced(Commit(*store, {kNotes.Append("")}, {.fence = former})));
}

TEST_F(LibraryTest, RefusesInvalidJobs) {
  for (const auto& job : {store->RunAsLeader("My Job", {}), store->RunAsLeader("halo/x", {}),
                          store->SubscribeAsLeader("totals", kLimits, AddToTotal)}) {
    EXPECT_THAT(job.status(), StatusIs(StatusCode::kInvalidArgument));
  }
}

TEST_F(LibraryTest, NextLeaderGoesOnFromTheCheckpoint) {
  ASSERT_OK(Commit(*store, Changes(1200, kAccounts.Append("a", "1"))));
  auto job = store->SubscribeAsLeader("totals", kAccounts, AddToTotal).value();
  EXPECT_EQ(AwaitTotal(*store, 1200), 1200);
  job.reset();
  job = OpenPeer()->SubscribeAsLeader("totals", kAccounts, AddToTotal).value();
  Book("a", {10'000});
  EXPECT_EQ(AwaitTotal(*store, 10'000), 11'200);
}

TEST_F(LibraryTest, ReactionListsItsEarlierChanges) {
  Book("a", {1, 2, 4});
  // Each event replaces the only key by a new one.
  const auto move = [](const Reader& state, const Record& event) {
    Changes changes;
    int sum = NumberIn(event);
    state.ForEach(kLimits, "", [&](std::string_view key, int value) {
      changes.push_back(kLimits.Remove(std::string(key)));
      sum += value;
    });
    changes.push_back(
        kLimits.Put(NumberIn(event) == 4 ? "total" : std::to_string(sum), std::to_string(sum)));
    return changes;
  };
  const auto job = store->SubscribeAsLeader("totals", kAccounts, move).value();
  EXPECT_EQ(AwaitTotal(*store, 1), 7);
}

TEST_F(LibraryTest, OneNameSubscribesToTwoStreams) {
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "1"), kNotes.Append("10")}));
  const auto first = store->SubscribeAsLeader("totals", kAccounts, AddToTotal).value();
  const auto second = store->SubscribeAsLeader("totals", kNotes, AddToTotal).value();
  EXPECT_EQ(AwaitTotal(*store, 11), 11);
}

TEST_F(LibraryTest, ReactionSeesOnlyCommittedVersions) {
  Book("a", {1, 10});
  std::atomic<std::uint64_t> seen = 0;
  const auto react = [&](const Reader& state, const Record& event) {
    seen = state.Version(kLimits, "total");
    return AddToTotal(state, event);
  };
  const auto job = store->SubscribeAsLeader("totals", kAccounts, react).value();
  EXPECT_EQ(AwaitTotal(*store, 11), 11);
  EXPECT_EQ(seen, Raw(store->History(kLimits, "total").value().front().digest));
  EXPECT_THAT(store->Read([](const Reader& state) { state.Version(kNotes, "a"); }),
              StatusIs(StatusCode::kInvalidArgument));
}

TEST_F(LibraryTest, NamesTheEventWhoseChangesLeaveNoRoomForTheCheckpoint) {
  Book("a", {1});
  const auto react = [](const Reader&, const Record&) {
    return Changes(4, kNotes.Append(std::string(kMaxRecordBytes - RowCost(0, 0), 'x')));
  };
  const auto job = store->SubscribeAsLeader("large", kAccounts, react).value();
  ASSERT_TRUE(support::WaitFor([&] { return !job->status().ok(); }, support::Soon()));
  EXPECT_THAT(job->status().ToString(), HasSubstr("event 1 of accounts"));
}

TEST_F(LibraryTest, RefusedEventIsRetriedAndLeavesNothingBehind) {
  Book("a", {1, 10, 100});
  std::atomic<bool> is_broken = true;
  const auto react = [&](const Reader& state, const Record& event) {
    Decision changes = AddToTotal(state, event);
    changes->push_back(kLimits.Put("x", is_broken && NumberIn(event) == 10 ? "ten" : "0"));
    return changes;
  };
  const auto job = store->SubscribeAsLeader("totals", kAccounts, react).value();
  ASSERT_EQ(AwaitTotal(*store, 1), 1);
  ASSERT_TRUE(support::WaitFor([&] { return !job->status().ok(); }, support::Soon()));
  EXPECT_THAT(job->status().ToString(), HasSubstr("event 2 of accounts"));
  is_broken = false;
  EXPECT_EQ(AwaitTotal(*store, 100), 111);
}

TEST_F(LibraryTest, ReactionIgnoresEventsThatARestoreHasTaken) {
  Book("a", {1, 10});
  engine->after_rows.Set([this] {
    RestoreTo(1);
    Book("a", {100});
  });
  const auto job = store->SubscribeAsLeader("totals", kAccounts, AddToTotal).value();
  EXPECT_EQ(AwaitTotal(*store, 2), 101);
}

TEST_F(LibraryTest, ReactionRepeatsWhatARestoreHasTaken) {
  Book("a", {1, 10});
  // `store` must not have the second event in its cache.
  auto job =
      OpenPeer()->SubscribeAsLeader("totals", kAccounts, [](const auto& state, const auto& event) {
        return NumberIn(event) == 1 ? AddToTotal(state, event) : absl::AbortedError("later");
      });
  ASSERT_EQ(AwaitTotal(*store, 1), 1);
  job->reset();
  engine->after_rows.Set([this] { RestoreTo(2); });
  job = store->SubscribeAsLeader("totals", kAccounts, AddToTotal);
  EXPECT_EQ(AwaitTotal(*store, 10), 11);
}

// Notes each event that it has sent, and fails while it is away.
struct Mailbox {
  Store::Send Sender() {
    return [this](const std::vector<Record>& events, Term& /*term*/) {
      const MutexLock lock(mutex);
      if (is_away) {
        return absl::UnavailableError("the mail server is away");
      }
      std::ranges::transform(events, std::back_inserter(sent), NumberIn);
      return absl::OkStatus();
    };
  }
  std::vector<int> Await(std::size_t count) {
    std::vector<int> copy;
    const auto has_them = [&] {
      const MutexLock lock(mutex);
      copy = sent;
      return copy.size() >= count;
    };
    support::WaitFor(has_them, support::Soon());
    return copy;
  }

  Mutex mutex;
  std::vector<int> sent;
  std::atomic<bool> is_away = false;
};

bool AwaitCheckpoint(Store& store) {
  return support::WaitFor([&] { return store.Health().jobs.at(0).lag == 0U; }, support::Soon());
}

TEST_F(LibraryTest, OutboxRepeatsAFailedPageAndTheNextLeaderGoesOnAfterIt) {
  Book("a", {1, 2});
  Mailbox mailbox;
  mailbox.is_away = true;
  auto job = store->RunOutbox("mail", kAccounts, mailbox.Sender()).value();
  ASSERT_TRUE(
      support::WaitFor([&] { return !job->status().ok() || store->Health().jobs.at(0).lag == 0U; },
                       support::Soon()));
  ASSERT_THAT(job->status(), StatusIs(StatusCode::kUnavailable, HasSubstr("event 1 of accounts")));
  mailbox.is_away = false;
  ASSERT_TRUE(AwaitCheckpoint(*store));
  job.reset();
  Book("a", {3});
  job = OpenPeer()->RunOutbox("mail", kAccounts, mailbox.Sender()).value();
  EXPECT_THAT(mailbox.Await(3), ElementsAre(1, 2, 3));
}

TEST_F(LibraryTest, JobStartsAtTheEndOnceAndCanBeReset) {
  Book("a", {1, 2});
  Mailbox mailbox;
  const auto start = [&] {
    return store->RunOutbox("mail", kAccounts, mailbox.Sender(), {.starts_at_end = true}).value();
  };
  start().reset();
  Book("a", {3});
  const auto job = start();
  EXPECT_THAT(mailbox.Await(1), ElementsAre(3));
  ASSERT_TRUE(AwaitCheckpoint(*store));

  EXPECT_TRUE(IsHistoryChanged(store->ResetJob("mail", kAccounts, {Position{9}, Digest{9}})));
  const Record first = store->History(kAccounts, "a").value().front();
  ASSERT_OK(OpenPeer()->ResetJob("mail", kAccounts, Checkpoint::After(first)));
  EXPECT_THAT(mailbox.Await(3), ElementsAre(3, 2, 3));
}

TEST_F(LibraryTest, APageDoesNotOverwriteAResetThatCameWhileItWasSent) {
  Book("a", {1, 2, 3});
  const Checkpoint after_first = Checkpoint::After(store->History(kAccounts, "a").value().front());
  const auto peer = OpenPeer();
  Interception while_sending;
  while_sending.Set([&] { EXPECT_OK(peer->ResetJob("mail", kAccounts, after_first)); });
  Mailbox mailbox;
  const auto job = store->RunOutbox("mail", kAccounts, [&](const auto& events, Term& term) {
    while_sending.Pass();
    return mailbox.Sender()(events, term);
  });
  EXPECT_THAT(mailbox.Await(5), ElementsAre(1, 2, 3, 2, 3));
}

TEST_F(LibraryTest, AJobDropsTheRestOfItsPageAfterARestore) {
  Book("a", {1, 10});
  // With a named pause the job keeps its lease, and so its page.
  const auto react = [](const Reader& state, const Record& event) {
    return NumberIn(event) == 10
               ? RetryAfter(std::chrono::milliseconds(50), absl::AbortedError("never"))
               : AddToTotal(state, event);
  };
  const auto job = store->SubscribeAsLeader("totals", kAccounts, react).value();
  ASSERT_TRUE(support::WaitFor([&] { return !job->status().ok(); }, support::Soon()));
  Sql("delete from halo_journal where stream_id = 1 and position = 2");
  RestoreTo(1000);
  Book("a", {100});
  EXPECT_EQ(AwaitTotal(*store, 2), 101);
}

TEST_F(LibraryTest, ASecondJobWithTheSameLeaseOrCheckpointIsRefusedUntilTheFirstIsDestroyed) {
  Mailbox mailbox;
  const auto lead = [](Term& /*term*/) { return absl::OkStatus(); };
  const std::vector<std::function<absl::StatusOr<std::unique_ptr<Job>>()>> starts = {
      [&] { return store->RunOutbox("mail", kAccounts, mailbox.Sender()); },
      [&] { return store->SubscribeAsLeader("mail", kAccounts, AddToTotal); },
      [&] { return store->RunOutbox("mail", {kNotes, kAccounts}, mailbox.Sender()); },
      [&] { return store->RunAsLeader("mail/accounts", lead); }};
  for (const auto& first : starts) {
    ASSERT_OK_AND_ASSIGN(const auto job, first());
    for (const auto& second : starts) {
      EXPECT_THAT(second().status(), StatusIs(StatusCode::kAlreadyExists, HasSubstr("mail/acc")));
    }
    EXPECT_OK(store->RunOutbox("other", kAccounts, mailbox.Sender()));
  }
}

TEST_F(LibraryTest, ARefusedJobDoesNotMoveTheFirstToTheEnd) {
  Book("a", {1});
  Mailbox mailbox;
  mailbox.is_away = true;
  const auto job = store->RunOutbox("mail", kAccounts, mailbox.Sender()).value();
  EXPECT_FALSE(store->RunOutbox("mail", kAccounts, mailbox.Sender(), {.starts_at_end = true}).ok());
  EXPECT_EQ(store->Health().jobs.at(0).lag, 1U);
}

TEST_F(LibraryTest, OnlyAJobThatSomeProcessHasStartedCanBeReset) {
  Book("a", {1, 2});
  const Checkpoint after_first = Checkpoint::After(store->History(kAccounts, "a").value().front());
  const auto peer = OpenPeer();
  Mailbox mailbox;
  mailbox.is_away = true;
  auto job = store->RunOutbox("mail", kAccounts, mailbox.Sender()).value();
  ASSERT_TRUE(support::WaitFor([&] { return !job->status().ok(); }, support::Soon()));
  job.reset();
  EXPECT_THAT(store->ResetJob("mial", kAccounts),
              StatusIs(StatusCode::kNotFound, HasSubstr("mial/accounts")));
  EXPECT_THAT(peer->ResetJob("mail", {kAccounts, kNotes}),
              StatusIs(StatusCode::kNotFound, HasSubstr("mail/notes")));
  EXPECT_EQ(
      support::SqlValue(url, "select count(*) from halo_journal where stream_id = 1000001").value(),
      "0");
  EXPECT_OK(peer->ResetJob("mail", kAccounts, after_first));
  ASSERT_OK(store->RemoveJob("mail", {kAccounts}));
  for (Store* asked : {store.get(), peer.get()}) {
    EXPECT_THAT(asked->ResetJob("mail", kAccounts), StatusIs(StatusCode::kNotFound));
  }
}

TEST_F(LibraryTest, AJobThatHasNeverLedCanBeResetByItsOwnProcess) {
  ASSERT_OK(engine->leases().Acquire("mail/accounts", "other", options.lease_ttl, support::Soon()));
  Mailbox mailbox;
  ASSERT_OK(store->RunOutbox("mail", kAccounts, mailbox.Sender()));
  EXPECT_OK(store->ResetJob("mail", kAccounts));
}

TEST_F(LibraryTest, AJobCannotBeRemovedWhileItRuns) {
  Mailbox mailbox;
  auto job = store->RunOutbox("mail", kAccounts, mailbox.Sender(), {.starts_at_end = true}).value();
  ASSERT_TRUE(support::WaitFor([&] { return job->is_leading(); }, support::Soon()));
  const auto peer = OpenPeer();
  for (Store* asked : {store.get(), peer.get()}) {
    EXPECT_THAT(asked->RemoveJob("mail", {kAccounts}),
                StatusIs(StatusCode::kFailedPrecondition, HasSubstr("still runs")));
  }
  job.reset();
  EXPECT_OK(peer->RemoveJob("mail", {kAccounts}));
}

TEST_F(LibraryTest, AJobThatStartsAtTheEndSkipsNoEventAfterARestoreHasTakenItsCheckpoint) {
  Book("a", {1, 2});
  ASSERT_OK(engine->leases().Acquire("copy/accounts", "other", options.lease_ttl, support::Soon()));
  const auto copy = [](const Reader&, const Record& event) {
    return Changes{kNotes.Append(std::string(event.payload.view()))};
  };
  const auto job =
      store->SubscribeAsLeader("copy", kAccounts, copy, {.starts_at_end = true}).value();
  RestoreTo(1);
  Book("a", {3, 4});
  std::vector<int> copied;
  EXPECT_TRUE(support::WaitFor(
      [&] { return (copied = NumbersIn(store->Subscribe(kNotes).Next())).size() >= 2; },
      Deadline::After(std::chrono::seconds(30))));
  EXPECT_THAT(copied, ElementsAre(3, 4));
}

}  // namespace
}  // namespace engine::inline libhalo
