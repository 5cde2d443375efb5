// Parked events, with each kind of function that a job can have.

#include "engine/store/jobs/event_marks.h"
#include "engine/store/own_streams.h"
#include "tests/engine/store/receiver.h"

namespace engine::inline libhalo {
namespace {

enum class JobKind { kEvents, kPages, kParallel, kReactions };

class ParkedTest : public testing::TestWithParam<JobKind> {
 protected:
  using ByKey = Receiver::ByKey;

  absl::StatusOr<std::unique_ptr<Job>> Run(const std::string& name, JobOptions options) {
    if (GetParam() == JobKind::kReactions) {
      const auto react = [this](const Reader&, const Record& event) -> Decision {
        RETURN_IF_ERROR(receiver.Check(event));
        return Changes{copies.Append("of " + event.key, std::string(event.payload.view()))};
      };
      return store->SubscribeAsLeader(name, followed, react, options);
    }
    if (GetParam() == JobKind::kPages) {
      const auto send = [this](const std::vector<Record>& events, Term&) {
        absl::Status status;
        std::ranges::for_each(events, [&](auto& event) { status.Update(receiver.Check(event)); });
        for (const Record& event : status.ok() ? events : std::vector<Record>()) {
          status.Update(receiver.Receive(event));
        }
        return status;
      };
      return store->RunOutbox(name, followed, send, options);
    }
    options.parallel_keys = GetParam() == JobKind::kParallel ? 4 : 1;
    const auto send = [this](const Record& event, Term&) { return receiver.Receive(event); };
    return store->RunOutbox(name, followed, send, options);
  }

  void Start(const std::string& name = "hook", const std::string& former_name = "") {
    job.reset();
    job = Run(name, {.longest_pause = std::chrono::milliseconds(1),
                     .park_after = 2,
                     .parked = dead,
                     .former_name = former_name})
              .value();
  }

  // Each event is a write of its own. An empty key stands for a note.
  void Append(const std::vector<std::pair<std::string, int>>& events) {
    for (const auto& [key, number] : events) {
      const std::string text = std::to_string(number);
      ASSERT_OK(Commit(*store, {key.empty() ? kNotes.Append(text) : kAccounts.Append(key, text)}));
    }
  }

  std::size_t Marks(const std::string& prefix = "~") {
    return *store->Query(
        [&](const Reader& in) { return in.CountPrefix(CheckpointTable(), prefix); });
  }

  // Waits until the job has nothing left to do, and returns what it has handled.
  ByKey Handled(std::uint64_t parked) {
    const auto is_done = [&] {
      const JobHealth health = store->Health().jobs.at(0);
      return health.lag == 0 && health.parked == parked && Marks() == parked;
    };
    EXPECT_TRUE(support::WaitFor(is_done, support::Soon())) << Marks() << " marks";
    ByKey handled = receiver.received();
    for (Subscription all = store->Subscribe(copies);;) {
      const std::vector<Record> page = all.Next().value();
      if (page.empty()) {
        return handled;
      }
      for (const Record& copy : page) {
        handled[copy.key.substr(3)].push_back(NumberIn(copy));
      }
    }
  }

  std::uint64_t Retry(const std::string& name = "hook") {
    return store->RetryParked(name, followed).value();
  }

  const EventLog dead{4, "dead"};
  const EventTable<int> copies{5, "copies", AddNumber};
  const EventTable<int> payments{6, "payments", AddNumber};
  const std::vector<Stream> followed = {kAccounts, kNotes, payments};
  Receiver receiver;
  const std::unique_ptr<Store> store =
      Store::Open(":memory:", {kAccounts, kNotes, dead, copies, payments},
                  {.lease_ttl = std::chrono::milliseconds(600)})
          .value();
  std::unique_ptr<Job> job;
};

TEST_P(ParkedTest, AKeysLaterEventsWaitBehindItAndComeAgainInOrder) {
  receiver.Refuse({2});
  Append({{"a", 1}, {"a", 2}, {"b", 3}, {"a", 4}, {"b", 5}});
  Start();
  EXPECT_EQ(Handled(2), (ByKey{{"a", {1}}, {"b", {3, 5}}}));
  Start();
  ASSERT_OK(Commit(*store, {payments.Append("a", "6")}));
  Append({{"a", 7}, {"b", 8}});
  ASSERT_EQ(Handled(4), (ByKey{{"a", {1}}, {"b", {3, 5, 8}}}));
  EXPECT_THAT(store->Metrics(),
              HasSubstr("halo_job_parked_events{lease=\"hook/accounts.notes.payments\"} 4\n"));
  std::vector<std::string> errors;
  for (const std::vector<Record> log = *store->Subscribe(dead).Next(); const Record& record : log) {
    errors.push_back(ParkedEvent::Parse(record.payload.view())->error);
  }
  EXPECT_THAT(errors, ElementsAre("NOT_FOUND", "BEHIND", "BEHIND", "BEHIND"));

  receiver.Refuse({});
  EXPECT_EQ(Retry(), 4U);
  Append({{"a", 9}});
  EXPECT_EQ(Handled(0), (ByKey{{"a", {1, 2, 4, 6, 7, 9}}, {"b", {3, 5, 8}}}));
  EXPECT_EQ(Retry(), 0U);
}

TEST_P(ParkedTest, AnEventThatFailsAgainStaysWithThoseBehindItUntilItIsSkipped) {
  receiver.Refuse({1, 2});
  Append({{"a", 1}, {"b", 2}, {"a", 3}, {"b", 4}, {"a", 5}});
  Start();
  EXPECT_EQ(Handled(5), ByKey());
  receiver.Refuse({3});
  Retry();
  EXPECT_EQ(Handled(2), (ByKey{{"a", {1}}, {"b", {2, 4}}}));
  EXPECT_EQ(store->Subscribe(dead).Next()->size(), 5U);

  EXPECT_THAT(store->SkipEvent("hook", kAccounts, Position{4}),
              StatusIs(StatusCode::kFailedPrecondition));
  ASSERT_OK(store->SkipEvent("hook", kAccounts, Position{3}));
  EXPECT_THAT(store->SkipEvent("hook", kAccounts, Position{3}),
              StatusIs(StatusCode::kFailedPrecondition));
  EXPECT_EQ(Retry(), 1U);
  EXPECT_EQ(Handled(0), (ByKey{{"a", {1, 5}}, {"b", {2, 4}}}));
}

TEST_P(ParkedTest, EventsWithoutAKeyComeInOrderAndAreParkedSingly) {
  receiver.Refuse({2, 4});
  Append({{"", 1}, {"", 2}, {"", 3}, {"", 4}, {"", 5}});
  Start();
  EXPECT_EQ(Handled(2), (ByKey{{"", {1, 3, 5}}}));
  receiver.Refuse({2});
  Retry();
  EXPECT_EQ(Handled(1), (ByKey{{"", {1, 3, 5, 4}}}));
}

TEST_P(ParkedTest, AResetHandlesParkedEventsInTheirPlace) {
  receiver.Refuse({2});
  Append({{"a", 1}, {"a", 2}, {"a", 3}});
  Start();
  Handled(2);
  receiver.Refuse({});
  ASSERT_OK(store->ResetJob("hook", followed));
  EXPECT_EQ(Handled(0), (ByKey{{"a", {1, 1, 2, 3}}}));
}

TEST_P(ParkedTest, RetriesKeepNoOtherEventFromBeingParked) {
  receiver.Refuse({1, 2});
  Append({{"a", 1}});
  Start();
  Handled(1);
  job.reset();
  job = Run("hook", {.longest_pause = std::chrono::hours(1), .park_after = 4, .parked = dead})
            .value();
  Append({{"b", 2}});
  const auto is_parked_between_retries = [this, tries = 0]() mutable {
    if (const int now = receiver.TriesOf(2); std::exchange(tries, now) != now) {
      Retry();
    }
    return store->Health().jobs.at(0).parked == 2;
  };
  EXPECT_TRUE(support::WaitFor(is_parked_between_retries, support::Soon()));
}

TEST_P(ParkedTest, ManyFollowTheJobToANewNameAndGoWithIt) {
  receiver.Refuse({0});
  std::vector<int> numbers;
  Changes changes;
  for (int i = 0; i < 1100; ++i) {
    changes.push_back(kAccounts.Append("a", std::to_string(numbers.emplace_back(i))));
  }
  ASSERT_OK(Commit(*store, changes));
  Start();
  Handled(numbers.size());
  Start("post", "hook");
  Append({{"a", numbers.emplace_back(1100)}});
  ASSERT_EQ(Handled(numbers.size()), ByKey());
  receiver.Refuse({1050});
  Retry("post");
  EXPECT_EQ(Handled(51), (ByKey{{"a", {numbers.begin(), numbers.begin() + 1050}}}));
  job.reset();
  ASSERT_OK(store->RemoveJob("post", followed));
  EXPECT_EQ(Marks(), 0U);
  EXPECT_THAT(store->RetryParked("post", followed), StatusIs(StatusCode::kNotFound));
}

TEST(EventMarksTest, ARenamingEndsTheRetryOfTheFormerName) {
  const auto store = Store::Open(":memory:", {kAccounts}).value();
  const StoredCheckpoint stored{"hook", {kAccounts}};
  const EventMarks marks(stored);
  ASSERT_OK(Commit(*store, marks.BeginRetry()));
  const JobCursor retry = *store->Query([&](const Reader& state) { return marks.CursorIn(state); });
  const auto is_at = [&](const Reader& state) { return marks.IsAt(state, retry); };
  EXPECT_TRUE(*store->Query(is_at));
  ASSERT_OK(Commit(*store,
                   {CheckpointTable().Put(stored.KeyOf(kAccounts), MarkOfRenaming().ToString())}));
  EXPECT_FALSE(*store->Query(is_at));
}

std::string NameOfJobKind(const testing::TestParamInfo<JobKind>& kind) {
  const std::array names = {"Events", "Pages", "Parallel", "Reactions"};
  return names.at(static_cast<std::size_t>(kind.param));
}

INSTANTIATE_TEST_SUITE_P(Each, ParkedTest,
                         testing::Values(JobKind::kEvents, JobKind::kPages, JobKind::kParallel,
                                         JobKind::kReactions),
                         NameOfJobKind);

}  // namespace
}  // namespace engine::inline libhalo
