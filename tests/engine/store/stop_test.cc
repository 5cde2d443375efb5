// Stop, and calls while the database is away. The stores wait for an hour, so a call that ignores
// its own time or Stop lets its test time out.

#include "engine/base/workers.h"
#include "engine/postgres/client/shutdown.h"
#include "engine/store/call.h"
#include "engine/store/internals.h"
#include "engine/store/timers.h"
#include "tests/engine/store/fixture.h"
#include "tests/support/fault_proxy.h"

namespace engine::inline libhalo {
namespace {

class LibraryOutageTest : public LibraryTest {
 protected:
  void SetUp() override {
    support::ExpectErrorLogs();
    store = Open(std::chrono::hours(1));
  }

  std::unique_ptr<Store> Open(Duration timeout) const {
    StoreOptions own = options;
    own.timeout = timeout;
    own.postgres.request_timeout = std::chrono::hours(1);
    return Store::Open(proxy->Through(url), {kAccounts, kLimits, kNotes}, own).value();
  }
  void TearDown() override { store.reset(); }

  void StartOneOfEach(Answers& answers) const {
    store->WriteAsync(Deposit, {}, answers.NewCallback());
    store->ReadAsync([](const Reader&) {}, answers.NewCallback());
    store->NextAsync(kAccounts, {}, std::chrono::hours(1), answers.NewCallback());
  }

  const std::unique_ptr<support::FaultProxy> proxy =
      support::FaultProxy::Start(support::SharedCluster().socket_directory(),
                                 support::SharedCluster().port())
          .value();
};

TEST_F(LibraryOutageTest, EachCallbackRunsOnceAfterTheOutageAndCachedReadsGoOnDuringIt) {
  proxy->Hold(support::FaultProxy::Direction::kBoth);
  Answers answers;
  for (int i = 0; i < 100; ++i) {
    StartOneOfEach(answers);
  }
  Answers cached;
  store->ReadAsync([](const Reader&) {}, cached.NewCallback(), Freshness::kCached);
  EXPECT_TRUE(cached.WaitForAll());
  EXPECT_EQ(cached.Count(StatusCode::kOk), 1);
  proxy->CutAll();
  proxy->Release();
  EXPECT_TRUE(answers.WaitForAll());
  EXPECT_EQ(answers.Count(StatusCode::kOk), 300);
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 100);
  store->Stop();
}

// The calls spend most of their timeout waiting for a thread. A second timeout would end after the
// read's.
TEST_F(LibraryOutageTest, ACallHasOneTimeoutForItsThreadAndTheDatabase) {
  store = Open(std::chrono::seconds(1));
  proxy->Hold(support::FaultProxy::Direction::kBoth);
  Answers answers;
  for (int i = 0; i < 8; ++i) {
    store->HistoryAsync(kAccounts, "a", {.timeout = std::chrono::milliseconds(900)},
                        answers.NewCallback());
  }
  store->IdAsync(answers.NewCallback());
  store->JobCheckpointAsync("job", kAccounts, answers.NewCallback());
  store->SkipEventAsync("job", kAccounts, Position{1}, answers.NewCallback());
  store->ResetJobAsync("job", kAccounts, {}, answers.NewCallback());
  store->RemoveJobAsync("job", {kAccounts}, answers.NewCallback());
  const absl::StatusOr<int> late = Await<int>([&](auto done) {
    store->ReadAsync(
        [](const Reader&) {}, {.timeout = std::chrono::milliseconds(1800)},
        [&, done](const auto&) { done(answers.Count(StatusCode::kDeadlineExceeded)); });
  });
  EXPECT_EQ(late.value(), 13);
  store->Stop();
}

TEST_F(LibraryOutageTest, StopEndsCallsAndJobsWhileTheDatabaseIsSilent) {
  auto job = store->RunAsLeader("job", [](Term& term) {
    term.WaitUntilEnded(Deadline::Infinite());
    return absl::OkStatus();
  });
  ASSERT_TRUE(support::WaitFor([&] { return job.value()->is_leading(); }, support::Soon()));
  proxy->Hold(support::FaultProxy::Direction::kBoth);
  Answers answers;
  for (int i = 0; i < 100; ++i) {
    StartOneOfEach(answers);
  }
  Thread blocked("reader", [&] {
    EXPECT_THAT(store->Read(kAccounts, "a").status(), StatusIs(StatusCode::kCancelled));
  });
  store->Stop();
  EXPECT_TRUE(answers.HasAll());
  EXPECT_EQ(answers.Count(StatusCode::kCancelled) + answers.Count(StatusCode::kUnknown), 300);
  EXPECT_FALSE(job.value()->is_leading());
  EXPECT_THAT(store->Health().ready, StatusIs(StatusCode::kCancelled));
  for (const absl::Status& later :
       {store->Write(Deposit).status(), store->Read(kAccounts, "a", Freshness::kCached).status(),
        store->Subscribe(kAccounts).Next().status(), store->RunAsLeader("other", {}).status()}) {
    EXPECT_THAT(later, StatusIs(StatusCode::kCancelled));
  }
}

TEST_F(LibraryOutageTest, CallsKeepToTheirOwnTimeouts) {
  constexpr Duration kShort = std::chrono::milliseconds(50);
  proxy->Hold(support::FaultProxy::Direction::kBoth);
  EXPECT_FALSE(store->Write(Deposit, {.timeout = kShort}).ok());
  EXPECT_FALSE(store->Read(kAccounts, "a", Freshness::kLatest, kShort).ok());
  EXPECT_FALSE(store->History(kAccounts, "a", 1, kShort).ok());
  Answers answers;
  store->NextAsync(kAccounts, {}, kShort, answers.NewCallback());
  EXPECT_TRUE(answers.WaitForAll());
  EXPECT_EQ(answers.Count(StatusCode::kOk), 0);
  store->Stop();
}

TEST_F(LibraryOutageTest, PollingSubscriberGetsNothingUntilTheOutageOutlastsTheTimeout) {
  store = Open(std::chrono::milliseconds(300));
  Subscription feed = store->Subscribe(kAccounts);
  proxy->Hold(support::FaultProxy::Direction::kBoth);
  const auto poll = [&] { return feed.Next(std::chrono::milliseconds(1)); };
  EXPECT_THAT(NumbersIn(poll()), ElementsAre());
  EXPECT_TRUE(support::WaitFor([&] { return !poll().ok(); }, support::Soon()));
  proxy->Release();
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "5")}, {.timeout = std::chrono::minutes(1)}));
  EXPECT_TRUE(support::WaitFor([&] { return poll().value_or(std::vector<Record>()).size() == 1; },
                               support::Soon()));
}

TEST_F(LibraryOutageTest, HealthSaysWhyItIsNotReadyAndRecovers) {
  EXPECT_OK(store->Health().ready);
  proxy->Hold(support::FaultProxy::Direction::kBoth);
  ASSERT_TRUE(support::WaitFor([&] { return !store->Health().ready.ok(); },
                               Deadline::After(std::chrono::seconds(15))));
  EXPECT_THAT(store->Health().ready, StatusIs(StatusCode::kUnavailable, HasSubstr("heartbeat")));
  EXPECT_THAT(store->Metrics(), HasSubstr("\nhalo_ready 0\n"));
  proxy->Release();
  EXPECT_TRUE(support::WaitFor([&] { return store->Health().ready.ok(); }, support::Soon()));
}

TEST_F(LibraryOutageTest, StopGivesUpOnTheDatabaseOnlyOnceItIsSilent) {
  store->Stop();
  Engine& backend = RuntimeOf(*store).engine();
  EXPECT_TRUE(backend.CheckReady(support::Soon()).ok());
  proxy->Hold(support::FaultProxy::Direction::kBoth);
  EXPECT_THAT(backend.CheckReady(Deadline::Infinite()),
              StatusIs(StatusCode::kUnavailable, HasSubstr("during the shutdown")));
}

TEST_F(LibraryTest, CancelledWriteNeverRunsItsFunction) {
  std::atomic<int> decisions = 0;
  engine->holds_writes = true;
  Answers answers;
  store->WriteAsync([&](const Reader& state) { return ++decisions, Deposit(state); }, {},
                    answers.NewCallback());
  store->Stop();
  EXPECT_EQ(answers.Count(StatusCode::kCancelled), 1);
  engine->holds_writes = false;
  ASSERT_TRUE(support::WaitFor(
      [&] { return RuntimeOf(*store).committer().counters().commands > 0; }, support::Soon()));
  EXPECT_EQ(decisions, 0);
  EXPECT_EQ(OpenPeer()->Read(kAccounts, "a").value(), 0);
}

TEST_F(LibraryTest, WriteThatIsStoppedDuringItsCommitHasAnUnknownOutcome) {
  std::atomic<bool> is_committing = false;
  std::atomic<bool> is_stopped = false;
  engine->hooked.hooks.on_commit = [&](const auto& /*rows*/, const auto& commit) {
    is_committing = true;
    support::WaitFor([&] { return is_stopped.load(); }, support::Soon());
    return commit();
  };
  Answers answers;
  store->WriteAsync(Deposit, {}, answers.NewCallback());
  ASSERT_TRUE(support::WaitFor([&] { return is_committing.load(); }, support::Soon()));
  store->Stop();
  is_stopped = true;
  store.reset();
  EXPECT_TRUE(answers.HasAll());
  EXPECT_EQ(answers.Count(StatusCode::kUnknown), 1);
  EXPECT_EQ(OpenPeer()->Read(kAccounts, "a").value(), 1);
}

TEST_F(LibraryTest, AStoppedOutboxCommitsWhatItHasSentHoweverLongItsLastCallTakes) {
  ASSERT_OK(Commit(*store, Changes(5, kNotes.Append("1"))));
  std::atomic<int> sending = 0;
  std::atomic<bool> is_stopped = false;
  const auto outlast_stop = [&] {
    ++sending;
    support::WaitFor([&] { return is_stopped.load(); }, support::Soon());
    return absl::OkStatus();
  };
  const auto send_one = [&](const Record& event, Term& /*term*/) {
    return event.position == Position{3} ? outlast_stop() : absl::OkStatus();
  };
  const auto fail_third = [&](const Record& event, Term& term) {
    RETURN_IF_ERROR(send_one(event, term));
    return event.position == Position{3} ? absl::AbortedError("not sent") : absl::OkStatus();
  };
  const auto send_page = [&](const std::vector<Record>&, Term&) { return outlast_stop(); };
  std::vector<std::unique_ptr<Job>> jobs;
  jobs.push_back(store->RunOutbox("events", kNotes, send_one).value());
  jobs.push_back(store->RunOutbox("failing", kNotes, fail_third).value());
  jobs.push_back(store->RunOutbox("pages", kNotes, send_page).value());
  ASSERT_TRUE(support::WaitFor([&] { return sending == 3; }, support::Soon()));
  store->Stop();
  is_stopped = true;
  jobs.clear();
  const auto peer = OpenPeer();
  EXPECT_EQ(peer->JobCheckpoint("events", kNotes).value().position(), Position{3});
  EXPECT_EQ(peer->JobCheckpoint("failing", kNotes).value().position(), Position{2});
  EXPECT_EQ(peer->JobCheckpoint("pages", kNotes).value().position(), Position{5});
}

TEST_F(LibraryOutageTest, AStoppedOutboxGivesItsLastCommitUpWhileTheDatabaseIsSilent) {
  ASSERT_OK(Commit(*store, {kNotes.Append("1")}));
  std::atomic<bool> is_stopped = false;
  const auto job = store->RunOutbox("mail", kNotes, [&](const Record& /*event*/, Term& /*term*/) {
    proxy->Hold(support::FaultProxy::Direction::kBoth);
    store->Stop();
    is_stopped = true;
    return absl::OkStatus();
  });
  EXPECT_TRUE(support::WaitFor([&] { return is_stopped.load(); }, support::Soon()));
}

TEST_F(LibraryTest, TheNextLeaderRepeatsNothingAlthoughItHadNotSeenTheLastCheckpoint) {
  std::atomic<int> sent = 0;
  std::atomic<bool> is_sending = false;
  const auto send = [&](const Record& /*event*/, Term& term) {
    if (++sent == 1) {
      is_sending = true;
      term.WaitUntilEnded(support::Soon());
    }
    return absl::OkStatus();
  };
  ASSERT_OK(Commit(*store, {kNotes.Append("1")}));
  const auto peer = OpenPeer();
  auto job = peer->RunOutbox("mail", kNotes, send).value();
  ASSERT_TRUE(support::WaitFor([&] { return is_sending.load(); }, support::Soon()));
  ASSERT_OK(store->Read(kAccounts, "a"));
  job.reset();
  job = store->RunOutbox("mail", kNotes, send).value();
  const auto is_idle = [this] {
    const ViewPtr view = RuntimeOf(*store).main().Last();
    return StoreInternals::CoreOf(*store).jobs().StatusIfCaughtUp(*view).has_value();
  };
  ASSERT_TRUE(support::WaitFor(is_idle, support::Soon()));
  EXPECT_EQ(sent, 1);
}

TEST(LibraryStopTest, ACallbackThatAlwaysBeginsAnotherCallBlocksNeitherStopNorDestruction) {
  std::function<void()> again;
  auto store = Store::Open(":memory:", {kAccounts}).value();
  again = [&again, &open = *store] {
    open.WriteAsync(Deposit, {}, [&again](const auto& /*result*/) { again(); });
  };
  again();
  store->Stop();
  EXPECT_THAT(store->Health().ready, StatusIs(StatusCode::kCancelled));
  store.reset();
}

TEST_F(LibraryTest, LeaderAndCallbackMayStopTheStore) {
  const auto job = store->RunAsLeader("job", [&](Term& term) {
    store->Stop();
    return term.valid() ? absl::OkStatus() : absl::AbortedError("the term has ended");
  });
  EXPECT_TRUE(support::WaitFor([&] { return !job.value()->status().ok(); }, support::Soon()));
  const auto peer = OpenPeer();
  const auto refused = Await<WriteResult>([&](auto done) {
    peer->WriteAsync(Deposit, {}, [&, done](const auto& /*result*/) {
      peer->Stop();
      done(peer->Write(Deposit));
    });
  });
  EXPECT_THAT(refused.status(), StatusIs(StatusCode::kCancelled));
}

}  // namespace
}  // namespace engine::inline libhalo
