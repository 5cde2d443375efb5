// Counts the round trips of a committer's writes and of catch-ups, direct and behind a pooler, and
// checks what the committer does when a guess is wrong.

#include <poll.h>

#include "engine/base/check.h"
#include "engine/postgres/pool/session.h"
#include "engine/write/committer.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/hooked_journal.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/toy_commands.h"

namespace engine::postgres::inline libhalo {
namespace {

using OutcomeKind = CommandOutcome::Kind;

std::string Increment(support::ToyWork& work) {
  const std::string next = std::to_string(std::stoi("0" + work.Get("counter")) + 1);
  work.Put("counter", next);
  return next;
}

std::string LookAtCounter(support::ToyWork& work) {
  return work.Get("counter");
}

// Calls `commit` in place of the real transaction's CommitIf, which it gets as a function that it
// may also keep for later.
class InterceptedTransaction final : public OptimisticTransaction {
 public:
  using Interceptor =
      std::function<OptimisticOutcome(const std::function<OptimisticOutcome()>& real)>;
  InterceptedTransaction(std::shared_ptr<OptimisticTransaction> real, Interceptor commit)
      : real_(std::move(real)), commit_(std::move(commit)) {}

  const LockedState& expected() const override { return real_->expected(); }
  Timestamp expires() const override { return real_->expires(); }
  OptimisticOutcome CommitIf(const Question& assumed, std::span<const Record> rows,
                             std::span<const KeptAnswer> answers, Deadline deadline,
                             const std::function<void()>& /*meanwhile*/) override {
    return commit_([real = real_, assumed, rows = std::vector(rows.begin(), rows.end()),
                    answers = std::vector(answers.begin(), answers.end()),
                    deadline] { return real->CommitIf(assumed, rows, answers, deadline, [] {}); });
  }

 private:
  const std::shared_ptr<OptimisticTransaction> real_;
  const Interceptor commit_;
};

class CommitterOnPostgresTest : public PostgresTest {
 protected:
  void TearDown() override { committer_.reset(); }

  // With the long default pause, a slow machine lets no guess expire.
  void Start(Duration pause = std::chrono::seconds(20), bool is_pooled = false) {
    const support::PostgresCluster& cluster = support::SharedCluster();
    pooler_ = is_pooled ? support::PgBouncer::Start(cluster).value() : nullptr;
    proxy_ = (is_pooled ? support::FaultProxy::Start(pooler_->socket_directory(), pooler_->port())
                        : support::FaultProxy::Start(cluster.socket_directory(), cluster.port()))
                 .value();
    Options options = OptionsFor(proxy_->Through(is_pooled ? pooler_->Through(url()) : url()));
    options.streak_pause = pause;
    options.wake_ups = false;
    ours_ = Open(support::Streams(), options).value();
    hooked_.emplace(ours());
    hooks().begin_optimistic = [this] { return Intercepted(ours().BeginOptimistic()); };
    hooks().begin_asking = std::bind_front(&Journal::BeginAsking, &ours());
    std::vector<std::unique_ptr<Projection>> projections;
    projections.push_back(std::make_unique<support::ToyProjection>());
    follower_.emplace(std::move(projections));
    committer_.emplace(*hooked_, *follower_, nullptr,
                       CommitterOptions{.audit_stream = support::kAudit});
    ASSERT_EQ(Do(Increment).answer, "1");  // This connects, and reads where the journal ends.
    ASSERT_OK(ours().ReadAfter(follower_->cursors(), Soon()));  // Catch-ups connect too.
  }

  support::Ended Do(support::ToyBody body, support::ToyTerms terms = {}) {
    support::Outcomes outcomes;
    committer().Submit(support::MakeToyCommand(std::move(body), 0, outcomes, std::move(terms)));
    return outcomes.WaitFor(1).front();
  }
  int TripsOf(const std::function<void()>& work) {
    const int before = proxy_->round_trips();
    work();
    return proxy_->round_trips() - before;
  }
  int TripsOf(OutcomeKind expected, const support::ToyBody& body,
              const support::ToyTerms& terms = {}) {
    return TripsOf([&] { EXPECT_EQ(Do(body, terms).kind, expected); });
  }

  // Another replica writes the counter, with an audit entry.
  void WriteElsewhere(const std::string& counter) {
    const auto transaction = journal().Begin(Soon()).value();
    support::RowBuilder rows(transaction->Read({}).value());
    rows.Add(support::kAudit, "", "entry").Add(support::kThings, "counter", counter);
    ASSERT_OK(transaction->Append(rows.rows(), {}));
    ASSERT_OK(transaction->Commit(Soon()).why);
  }
  // Catches up as a server's event loop does, and returns the number of rows.
  std::size_t CatchUp() {
    const auto pending = ours().AskAfterUnlessFarBehind(follower_->cursors());
    ENGINE_CHECK(pending != nullptr);
    std::optional<absl::StatusOr<News>> news;
    for (pollfd socket{pending->descriptor(), POLLIN, 0}; !news; news = pending->Poll()) {
      ENGINE_CHECK(poll(&socket, 1, 20'000) == 1);
    }
    EXPECT_TRUE(news->value().complete && follower_->Deliver(news->value()));
    return news->value().rows.size();
  }
  engine::Fence TakeLease() {
    return {"lease", "us",
            engine().leases().Acquire("lease", "us", std::chrono::hours(1), Soon()).value().token};
  }
  int StoredCounter() {
    return std::stoi(
        Value("select convert_from(record, 'utf8') from halo_journal"
              " where key = 'counter' order by position desc limit 1"));
  }
  // Call it only while the committer is idle.
  void Intercept(InterceptedTransaction::Interceptor commit) { interceptor_ = std::move(commit); }

  Journal& ours() { return ours_->journal(); }
  support::JournalHooks& hooks() { return hooked_->hooks; }
  Follower& follower() { return *follower_; }
  Committer& committer() { return *committer_; }
  support::FaultProxy& proxy() { return *proxy_; }

 private:
  std::unique_ptr<OptimisticTransaction> Intercepted(std::unique_ptr<OptimisticTransaction> real) {
    if (real == nullptr || !interceptor_) {
      return real;
    }
    return std::make_unique<InterceptedTransaction>(std::move(real), interceptor_);
  }

  std::unique_ptr<support::PgBouncer> pooler_;
  std::unique_ptr<support::FaultProxy> proxy_;
  std::unique_ptr<Engine> ours_;
  InterceptedTransaction::Interceptor interceptor_;
  std::optional<support::HookedJournal> hooked_;
  std::optional<Follower> follower_;
  std::optional<Committer> committer_;
};

// The parameter says whether there is a pooler.
class RoundTripTest : public CommitterOnPostgresTest, public testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(Routes, RoundTripTest, testing::Bool(),
                         [](const auto& info) { return info.param ? "Pooled" : "Direct"; });

TEST_P(RoundTripTest, ALoneWriteTakesOne) {
  Start(std::chrono::seconds(20), GetParam());
  const engine::Fence fence = TakeLease();
  const RetryKey key = support::ToyKey("once");
  EXPECT_EQ(TripsOf(OutcomeKind::kCommitted, Increment), 1);
  EXPECT_EQ(TripsOf(OutcomeKind::kCommitted, Increment, {.key = key}), 1);
  EXPECT_EQ(TripsOf(OutcomeKind::kCommitted, Increment, {.fence = fence}), 1);
  EXPECT_EQ(
      TripsOf(OutcomeKind::kCommitted, Increment, {.key = support::ToyKey("both"), .fence = fence}),
      1);
  EXPECT_EQ(TripsOf(OutcomeKind::kRepeated, Increment, {.key = key}), 1);
  EXPECT_EQ(TripsOf(OutcomeKind::kKeyReused, Increment, {.key = support::ToyKey("once", "other")}),
            1);
  EXPECT_EQ(TripsOf(OutcomeKind::kNothing, LookAtCounter), 1);
  Pause(std::chrono::milliseconds(600));  // This is longer than the time between two heartbeats.
  EXPECT_EQ(TripsOf(OutcomeKind::kCommitted, Increment), 1);
  EXPECT_EQ(StoredCounter(), 6);
  EXPECT_EQ(committer().counters().missed, 0U);
}

TEST_P(RoundTripTest, AWriteAfterAnotherReplicasTakesOneMoreOnlyIfTheViewIsStale) {
  Start(std::chrono::seconds(20), GetParam());
  for (int round = 0; round < 3; ++round) {
    WriteElsewhere("500");
    EXPECT_EQ(TripsOf(OutcomeKind::kCommitted, Increment), 2);
    EXPECT_EQ(StoredCounter(), 501);
    WriteElsewhere("600");
    CatchUp();
    EXPECT_EQ(TripsOf(OutcomeKind::kCommitted, Increment), 1);
    EXPECT_EQ(StoredCounter(), 601);
  }
  EXPECT_EQ(committer().counters().missed, 3U);
  EXPECT_EQ(committer().counters().commands, 7U);
  EXPECT_EQ(committer().counters().failed, 0U);
}

TEST_P(RoundTripTest, ACatchUpOfUpToAHundredRecordsTakesOne) {
  Start(std::chrono::seconds(20), GetParam());
  for (const std::size_t records : {0, 0, 1, 0, 100}) {
    for (std::size_t i = 0; i < records; ++i) {
      support::AppendOne(journal(), support::kThings, "big", std::string(20'000, 'x'));
    }
    const auto read = [&] {
      EXPECT_EQ(ours().ReadAfter(follower().cursors(), Soon()).value().rows.size(), records);
    };
    EXPECT_EQ(TripsOf(read), 1) << records;
    EXPECT_EQ(TripsOf([&] { EXPECT_EQ(CatchUp(), records); }), 1) << records;
  }
}

TEST_F(CommitterOnPostgresTest, ABatchSeesTheOneThatIsNotFoldedYet) {
  Start();
  support::Outcomes outcomes;
  for (std::size_t i = 0; i < 60; ++i) {
    committer().Submit(support::MakeToyCommand(Increment, i, outcomes));
  }
  int counter = 1;
  for (const support::Ended& ended : outcomes.WaitFor(60)) {
    EXPECT_EQ(ended.kind, OutcomeKind::kCommitted);
    EXPECT_EQ(ended.answer, std::to_string(++counter));
  }
  EXPECT_EQ(committer().counters().optimistic, 60U);
}

TEST_F(CommitterOnPostgresTest, NoRefusalRestsOnAGuess) {
  Start();
  WriteElsewhere("500");
  const support::Ended refused = Do(LookAtCounter);
  EXPECT_EQ(refused.kind, OutcomeKind::kNothing);
  EXPECT_EQ(refused.answer, "500");
}

TEST_F(CommitterOnPostgresTest, ACommitOfThisProcessThatTheViewLacksIsReadFirst) {
  Start();
  support::AppendOne(ours(), support::kThings, "counter", "500");
  EXPECT_EQ(Do(Increment).answer, "501");
}

TEST_F(CommitterOnPostgresTest, ARetryGetsItsAnswerAlthoughItWouldNowBeRefused) {
  Start();
  ASSERT_EQ(Do(Increment, {.key = support::ToyKey("once")}).kind, OutcomeKind::kCommitted);
  const support::Ended retry = Do(LookAtCounter, {.key = support::ToyKey("once")});
  EXPECT_EQ(retry.kind, OutcomeKind::kRepeated);
  EXPECT_EQ(retry.answer, "2");
}

TEST_F(CommitterOnPostgresTest, AnEndedTermWritesNothing) {
  Start();
  engine::Fence fence = TakeLease();
  for (const engine::Fence& wrong : {engine::Fence{"lease", "us", fence.token - 1},
                                     {"lease", "them", fence.token},
                                     {"other", "us", fence.token}}) {
    EXPECT_TRUE(IsFenced(Do(Increment, {.fence = wrong}).why));
  }
  ASSERT_OK(engine().leases().Release(fence, Soon()));
  EXPECT_TRUE(IsFenced(Do(Increment, {.fence = fence}).why));
  EXPECT_EQ(StoredCounter(), 1);
}

// The near replica writes between each guess of ours and its arrival.
TEST_F(CommitterOnPostgresTest, ANearReplicaCannotStarveAFarOne) {
  Start();
  int guesses = 0;
  Intercept([&](const auto& commit) {
    if (++guesses <= 10) {
      WriteElsewhere("500");
    }
    OptimisticOutcome outcome = commit();
    Pause(std::chrono::milliseconds(300));  // The backend forgets a contention meanwhile.
    return outcome;
  });
  EXPECT_EQ(Do(Increment).answer, "501");
  EXPECT_EQ(guesses, 2);
}

TEST_F(CommitterOnPostgresTest, ALostReplyIsSettled) {
  Start(std::chrono::milliseconds(200));
  for (const auto cut : {support::FaultProxy::Cut::kAfter, support::FaultProxy::Cut::kBefore}) {
    const int counter = std::stoi(Do(Increment).answer);
    proxy().CutNextCommit(cut);
    const OutcomeKind kind = Do(Increment).kind;
    ASSERT_NE(kind, OutcomeKind::kUnknown);
    EXPECT_EQ(StoredCounter(), counter + (kind == OutcomeKind::kCommitted ? 1 : 0));
  }
  EXPECT_EQ(committer().counters().unknown, 2U);
}

TEST_F(CommitterOnPostgresTest, ARequestThatIsStillInTransitIsNotReportedAsFailed) {
  Start();
  std::function<OptimisticOutcome()> in_transit;
  int looks = 0;
  const auto deliver = [&] { in_transit ? void(std::exchange(in_transit, nullptr)()) : void(); };
  Intercept([&](const auto& commit) -> OptimisticOutcome {
    in_transit = commit;
    return {{CommitOutcome::Kind::kUnknown, absl::UnknownError("the connection broke")}};
  });
  hooks().before_begin = [&] {
    if (++looks == 2) {
      deliver();
    }
    return absl::OkStatus();
  };
  const OutcomeKind kind = Do(Increment).kind;
  TearDown();
  deliver();
  EXPECT_EQ(kind, OutcomeKind::kCommitted);
  EXPECT_EQ(StoredCounter(), 2);
}

TEST_F(CommitterOnPostgresTest, ACommandIsNotJudgedAtATimeBeforeItsArrival) {
  Start(Duration::zero());
  support::Outcomes late;
  std::optional<Timestamp> arrived;
  hooks().begin_asking = [&](const Question& question, Deadline deadline) {
    auto transaction = ours().BeginAsking(question, deadline);
    if (!arrived) {
      arrived = SystemClock().Now();  // The database runs on this machine's clock.
      const auto put = [](support::ToyWork& work) { return work.Put("late", "x"), ""; };
      committer().Submit(support::MakeToyCommand(put, 0, late));
    }
    return transaction;
  };
  EXPECT_EQ(Do(Increment).kind, OutcomeKind::kCommitted);
  EXPECT_GE(late.WaitFor(1).front().records.at(0).at.micros, arrived->micros);
  TearDown();
}

// The retry arrives after the committer has made its question, and before the lock is granted.
class LateRetryTest : public CommitterOnPostgresTest {
 protected:
  support::Ended RetryLate(const support::ToyBody& body) {
    Start(Duration::zero());
    const support::ToyTerms terms{.key = support::ToyKey("once")};
    EXPECT_EQ(Do(Increment, terms).kind, OutcomeKind::kCommitted);
    support::Outcomes late;
    bool has_come = false;
    hooks().begin_asking = [&](const Question& question, Deadline deadline) {
      if (!std::exchange(has_come, true)) {
        committer().Submit(support::MakeToyCommand(body, 0, late, terms));
      }
      return ours().BeginAsking(question, deadline);
    };
    EXPECT_EQ(Do([](support::ToyWork& work) { return work.Put("other", "x"), ""; }).kind,
              OutcomeKind::kCommitted);
    return late.WaitFor(1).front();
  }
};

TEST_F(LateRetryTest, IsNotRefused) {
  EXPECT_EQ(RetryLate(LookAtCounter).kind, OutcomeKind::kRepeated);
}

TEST_F(LateRetryTest, IsNotDoneAgainAndFailsNoTransaction) {
  EXPECT_EQ(RetryLate(Increment).kind, OutcomeKind::kRepeated);
  EXPECT_EQ(StoredCounter(), 2);
  EXPECT_EQ(committer().counters().missed, 1U);
  EXPECT_EQ(committer().counters().failed, 0U);
}

TEST_F(CommitterOnPostgresTest, WhatCameWithTheLockServesOnlyTheQuestionsThatItAnswers) {
  Start(Duration::zero());
  const Cursors start = {{support::kThings}};
  const Cursors later = follower().cursors();
  ASSERT_EQ(Do(Increment, {.key = support::ToyKey("once")}).kind, OutcomeKind::kCommitted);
  const auto read = [this](const Cursors& early, const Question& question) {
    return ours().BeginAsking({.after = early}, Soon()).value()->Read(question).value();
  };
  const LockedState advanced = read(start, {.after = later});
  EXPECT_TRUE(advanced.read_after.has_value());
  EXPECT_EQ(advanced.news.after, later);
  EXPECT_EQ(advanced.news.rows.size(), 1U);
  EXPECT_EQ(read(later, {.after = start}).news.rows.size(), 2U);
  EXPECT_EQ(read(start, {.after = start, .answers = {support::ToyKey("once").key}}).answers.size(),
            1U);
  EXPECT_EQ(read(start, {.after = start, .fences = {TakeLease()}}).fences.size(), 1U);
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
