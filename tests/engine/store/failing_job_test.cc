// Jobs whose receivers refuse events.

#include "engine/store/jobs/job_pace.h"
#include "tests/engine/store/job_fixture.h"

namespace engine::inline libhalo {
namespace {

class FailingJobTest : public NumbersJobTest {
 protected:
  // It takes 100 events, refuses one, and then takes 100 again.
  absl::Status Receive(const Record& event) {
    if (++calls % 101 == 0) {
      return RetryAfter(Duration::zero(), absl::ResourceExhaustedError("429"));
    }
    received.push_back(NumberIn(event));
    return absl::OkStatus();
  }

  int calls = 0;
  std::vector<int> received;
};

TEST_F(FailingJobTest, AnOutboxOfEventsPassesARateLimitAndRepeatsOnlyWhatFailed) {
  const std::vector<int> all = AppendNumbers(10'000);
  auto job = store->RunOutbox(
      "hook", kNotes, [this](const Record& event, Term&) { return Receive(event); }, kImpatient);
  ASSERT_TRUE(AwaitHandled(all.size()));
  job->reset();
  EXPECT_EQ(received, all);
  EXPECT_EQ(calls, 10'099);
}

TEST_F(FailingJobTest, AnOutboxOfPagesPassesARateLimit) {
  const std::vector<int> all = AppendNumbers(300);
  const auto send = [this](const auto& events, Term&) {
    for (const Record& event : events) {
      RETURN_IF_ERROR(Receive(event));
    }
    return absl::OkStatus();
  };
  auto job = store->RunOutbox("hook", {kAccounts, kNotes}, send, kImpatient);
  ASSERT_TRUE(AwaitHandled(all.size()));
  job->reset();
  EXPECT_THAT(std::set(received.begin(), received.end()), testing::ElementsAreArray(all));
}

TEST_F(FailingJobTest, AnOutboxOfPagesFindsTheRefusedEventInOneTerm) {
  AppendNumbers(1000);
  std::set<std::uint64_t> terms;
  const auto send = [&terms](const std::vector<Record>& events, Term& term) {
    const bool is_refused = std::ranges::count(events, 700, NumberIn) > 0;
    if (events.size() > 1) {
      terms.insert(term.fence().token);
    }
    return is_refused ? absl::InvalidArgumentError("400") : absl::OkStatus();
  };
  auto job = store->RunOutbox("hook", kNotes, send, kImpatient).value();
  EXPECT_TRUE(support::WaitFor([&] { return job->status().message() == "event 700 of notes: 400"; },
                               support::Soon()));
  job.reset();
  EXPECT_EQ(terms.size(), 1U);
}

TEST_F(FailingJobTest, AnOutboxThatIsDestroyedKeepsWhatItHasSent) {
  AppendNumbers(10);
  std::atomic<bool> is_at_third = false;
  auto job = store->RunOutbox("hook", kNotes, [&](const Record& event, Term& term) {
    if (NumberIn(event) == 3) {
      is_at_third = true;
      term.WaitUntilEnded(Deadline::Infinite());
    }
    return absl::OkStatus();
  });
  ASSERT_TRUE(support::WaitFor([&] { return is_at_third.load(); }, support::Soon()));
  job->reset();
  EXPECT_EQ(store->JobCheckpoint("hook", kNotes).value().position(), Position{3});
}

TEST_F(FailingJobTest, ALeaderThatKeepsFailingLetsAnotherProcessTry) {
  AppendNumbers(1);
  const auto fail = [](const Record&, Term&) { return absl::UnavailableError("no route"); };
  const auto failing = store->RunOutbox("hook", kNotes, fail, kImpatient).value();
  ASSERT_TRUE(support::WaitFor([&] { return !failing->status().ok(); }, support::Soon()));
  const auto peer = OpenPeer();
  const auto working =
      peer->RunOutbox("hook", kNotes, [](const Record&, Term&) { return absl::OkStatus(); });
  ASSERT_TRUE(AwaitHandled(1));
  EXPECT_TRUE(support::WaitFor([&] { return store->Health().jobs.at(0).last_error.ok(); },
                               support::Soon()));
}

TEST_F(FailingJobTest, TheErrorStaysVisibleWhileNobodyLeads) {
  AppendNumbers(1);
  const auto refuse = [](const Reader&, const Record&) { return absl::NotFoundError("no fee"); };
  const auto job = store->SubscribeAsLeader("hook", kNotes, refuse, kImpatient).value();
  ASSERT_TRUE(
      support::WaitFor([&] { return !job->status().ok() && !job->is_leading(); }, support::Soon()));
  EXPECT_THAT(store->Health().jobs.at(0).last_error, StatusIs(StatusCode::kNotFound));
}

TEST_F(FailingJobTest, SkipEventSkipsOnlyTheNamedEventAndEndsThePause) {
  Book("a", {10});
  AppendNumbers(3);
  EXPECT_THAT(store->SkipEvent("hook", kNotes, Position{1}), StatusIs(StatusCode::kNotFound));
  const auto send = [this](const Record& event, Term&) {
    return NumberIn(event) == 2 ? RetryAfter(std::chrono::hours(1), absl::InternalError("500"))
                                : Receive(event);
  };
  auto job = store->RunOutbox("hook", {kAccounts, kNotes}, send).value();
  ASSERT_TRUE(support::WaitFor([&] { return !job->status().ok(); }, support::Soon()));
  EXPECT_THAT(job->status(), StatusIs(StatusCode::kInternal, "event 2 of notes: 500"));
  const auto peer = OpenPeer();
  for (const Position other : {Position{1}, Position{3}}) {
    ASSERT_THAT(peer->SkipEvent("hook", kNotes, other), StatusIs(StatusCode::kFailedPrecondition));
  }
  ASSERT_OK(peer->SkipEvent("hook", kNotes, Position{2}));
  ASSERT_TRUE(AwaitHandled(3));
  EXPECT_THAT(peer->SkipEvent("hook", kNotes, Position{4}),
              StatusIs(StatusCode::kFailedPrecondition));
  job.reset();
  EXPECT_THAT(received, ElementsAre(10, 1, 3));
}

TEST_F(FailingJobTest, AJobParksAnEventAfterItsLastFailureAndGoesOn) {
  const EventLog dead(4, "dead");
  const auto parking = Store::Open(url, {kNotes, kLimits, dead}, options).value();
  AppendNumbers(3);
  JobOptions parks = kImpatient;
  parks.park_after = 3;
  parks.parked = dead;
  std::atomic<int> tries = 0;
  const auto send = [&](const Record& event, Term&) {
    // Two of its failures name a pause, and do not count.
    const absl::Status refusal = absl::InternalError("two\nlines");
    return NumberIn(event) != 2 ? Receive(event) : ++tries <= 2 ? RetryAfter({}, refusal) : refusal;
  };
  const auto react = [](const Reader&, const Record& event) -> Decision {
    return Changes{
        kLimits.Put(std::string(event.payload.view()), NumberIn(event) == 2 ? "two" : "1")};
  };
  auto outbox = parking->RunOutbox("hook", kNotes, send, parks).value();
  ASSERT_TRUE(AwaitHandled(3));
  outbox.reset();
  EXPECT_EQ(tries, 5);
  EXPECT_THAT(received, ElementsAre(1, 3));
  const auto job = parking->SubscribeAsLeader("hook2", kNotes, react, parks).value();
  ASSERT_TRUE(
      support::WaitFor([&] { return parking->Read(kLimits, "3").value() == 1; }, support::Soon()));

  const std::vector<Record> records = parking->Subscribe(dead).Next().value();
  ASSERT_EQ(records.size(), 2U);
  ASSERT_OK_AND_ASSIGN(const ParkedEvent parked, ParkedEvent::Parse(records[0].payload.view()));
  EXPECT_THAT((std::vector{parked.job, parked.stream, parked.error}),
              ElementsAre("hook", "notes", "INTERNAL"));
  EXPECT_EQ(parked.position(), Position{2});
  EXPECT_THAT(NumbersIn(parking->Subscribe(kNotes, parked.before).Next()), ElementsAre(2, 3));
  EXPECT_EQ(ParkedEvent::Parse(records[1].payload.view())->job, "hook2");
  EXPECT_THAT(ParkedEvent::Parse("hook\nnotes"), StatusIs(StatusCode::kInvalidArgument));
}

TEST_F(FailingJobTest, RefusesOptionsThatDoNotFit) {
  for (const JobOptions& faulty :
       std::vector<JobOptions>{{.park_after = 1},
                               {.parked = kNotes},
                               {.park_after = 1, .parked = kNotes},
                               {.park_after = 1, .parked = EventLog(9, "undeclared")},
                               {.former_name = "hook"},
                               {.former_name = "Hook"},
                               {.parallel_keys = 0},
                               {.parallel_keys = 2},
                               {.metadata = {{"actor", "hook"}}}}) {
    EXPECT_THAT(store->SubscribeAsLeader("hook", kNotes, {}, faulty).status(),
                StatusIs(StatusCode::kInvalidArgument));
  }
  EXPECT_THAT(store->SubscribeAsLeader("hook", kNotes, {}, {.longest_pause = {}}).status(),
              StatusIs(StatusCode::kInvalidArgument, HasSubstr("longest_pause")));
}

TEST(JobPaceTest, PausesDoubleUpToTheLongestUntilThereIsProgress) {
  JobPace pace;
  const auto expect_about = [&pace](Duration most) {
    const Duration pause =
        pace.PauseAfter(absl::UnavailableError("away"), {.longest_pause = std::chrono::seconds(3)});
    EXPECT_TRUE(pause <= most && pause >= most * 3 / 4) << pause.count();
  };
  for (const int millis : {500, 1000, 2000, 3000, 3000}) {
    EXPECT_FALSE(pace.should_hand_over());
    expect_about(std::chrono::milliseconds(millis));
  }
  EXPECT_TRUE(pace.should_hand_over());
  pace.NoteProgress();
  expect_about(std::chrono::milliseconds(500));
  for (int i = 1; i < 10; ++i) {
    const Duration named = std::chrono::minutes(i);
    EXPECT_EQ(pace.PauseAfter(RetryAfter(named, absl::UnavailableError("503")), {}), named);
  }
  EXPECT_FALSE(pace.should_hand_over());
}

TEST(JobPaceTest, ANamedPauseIsNoShorterThanThatOfAFirstFailure) {
  JobPace pace;
  for (const Duration named : {Duration(-1), Duration(0), Duration(1000)}) {
    const Duration pause = pace.PauseAfter(RetryAfter(named, absl::UnavailableError("503")), {});
    EXPECT_GE(pause, std::chrono::milliseconds(375));
    EXPECT_LE(pause, std::chrono::milliseconds(500));
  }
}

}  // namespace
}  // namespace engine::inline libhalo
