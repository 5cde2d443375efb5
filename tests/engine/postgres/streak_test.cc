// The committer on Postgres, while it is the only busy writer.

#include "engine/postgres/streak.h"

#include "engine/committer.h"
#include "engine/postgres/session.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/hooked_journal.h"
#include "tests/support/toy_commands.h"

namespace engine::postgres {
namespace {

using OutcomeKind = CommandOutcome::Kind;

std::string Increment(support::ToyWork& work) {
  const std::string next = std::to_string(std::stoi("0" + work.Get("counter")) + 1);
  work.Put("counter", next);
  return next;
}

// Reports an unknown outcome, and leaves the real commit in `in_transit` for the test to deliver.
class DelayedTransaction final : public OptimisticTransaction {
 public:
  DelayedTransaction(std::shared_ptr<OptimisticTransaction> real, std::function<void()>& in_transit)
      : real_(std::move(real)), in_transit_(in_transit) {}

  const LockedState& expected() const override { return real_->expected(); }
  Timestamp expires() const override { return real_->expires(); }
  CommitOutcome Commit(std::span<const Record> rows, Deadline deadline,
                       const std::function<void()>& /*meanwhile*/) override {
    in_transit_ = [real = real_, copy = std::vector(rows.begin(), rows.end()), deadline] {
      real->Commit(copy, deadline, [] {});
    };
    return {CommitOutcome::Kind::kUnknown, absl::UnknownError("the connection broke")};
  }

 private:
  const std::shared_ptr<OptimisticTransaction> real_;
  std::function<void()>& in_transit_;
};

class StreakTest : public PostgresTest {
 protected:
  void SetUp() override {
    PostgresTest::SetUp();
    const support::PostgresCluster& cluster = support::SharedCluster();
    proxy_ = support::FaultProxy::Start(cluster.socket_directory(), cluster.port()).value();
  }
  void TearDown() override { committer_.reset(); }

  // With the long default pause, a slow machine ends no streak.
  void Start(Duration pause = std::chrono::seconds(20)) {
    Options options = OptionsFor(proxy_->Through(url()));
    options.streak_pause = pause;
    options.wake_ups = false;
    ours_ = Open(support::Streams(), options).value();
    hooked_.emplace(ours());
    hooks().begin_optimistic = [this] { return ours().BeginOptimistic(); };
    std::vector<std::unique_ptr<Projection>> projections;
    projections.push_back(std::make_unique<support::ToyProjection>());
    follower_.emplace(std::move(projections));
    committer_.emplace(*hooked_, *follower_, nullptr,
                       CommitterOptions{.audit_stream = support::kAudit});
  }

  support::Ended Do(support::ToyBody body, support::ToyTerms terms = {}) {
    support::Outcomes outcomes;
    committer().Submit(support::MakeToyCommand(std::move(body), 0, outcomes, std::move(terms)));
    return outcomes.WaitFor(1).front();
  }

  // Returns the counter, once the last commit was an optimistic one.
  int BuildStreak() {
    int counter = 0;
    const std::uint64_t before = committer().counters().optimistic;
    for (const Deadline limit = Soon(); committer().counters().optimistic == before;) {
      ENGINE_CHECK(!limit.HasPassed());
      counter = std::stoi(Do(Increment).answer);
    }
    return counter;
  }

  int StoredCounter() {
    return std::stoi(
        Value("select convert_from(record, 'utf8') from halo_journal"
              " where stream_id = 3 order by position desc limit 1"));
  }

  Journal& ours() { return ours_->journal(); }
  support::JournalHooks& hooks() { return hooked_->hooks; }
  Committer& committer() { return *committer_; }
  support::FaultProxy& proxy() { return *proxy_; }

 private:
  std::unique_ptr<support::FaultProxy> proxy_;
  std::unique_ptr<Engine> ours_;
  std::optional<support::HookedJournal> hooked_;
  std::optional<Follower> follower_;
  std::optional<Committer> committer_;
};

TEST_F(StreakTest, ABatchSeesTheOneThatIsNotFoldedYet) {
  Start();
  support::Outcomes outcomes;
  for (std::size_t i = 0; i < 60; ++i) {
    committer().Submit(support::MakeToyCommand(Increment, i, outcomes));
  }
  int counter = 0;
  for (const support::Ended& ended : outcomes.WaitFor(60)) {
    EXPECT_EQ(ended.kind, OutcomeKind::kCommitted);
    EXPECT_EQ(ended.answer, std::to_string(++counter));
  }
  EXPECT_GT(committer().counters().optimistic, 0U);
}

TEST_F(StreakTest, AWrongGuessIsJudgedAgainUnderTheLock) {
  Start();
  BuildStreak();
  const Committer::Counters before = committer().counters();
  support::AppendOne(journal(), support::kThings, "counter", "500");
  EXPECT_EQ(Do(Increment).answer, "501");
  EXPECT_EQ(committer().counters().missed, before.missed + 1);
  EXPECT_EQ(committer().counters().commands, before.commands + 1);
  EXPECT_EQ(committer().counters().failed, 0U);
}

TEST_F(StreakTest, NoRefusalRestsOnAGuess) {
  Start();
  BuildStreak();
  support::AppendOne(journal(), support::kThings, "owner", "them");
  const support::Ended refused = Do([](support::ToyWork& work) { return work.Get("owner"); });
  EXPECT_EQ(refused.kind, OutcomeKind::kNothing);
  EXPECT_EQ(refused.answer, "them");
}

TEST_F(StreakTest, ACommitOfThisProcessThatTheViewLacksIsReadFirst) {
  Start();
  BuildStreak();
  support::AppendOne(ours(), support::kThings, "counter", "500");
  EXPECT_EQ(Do(Increment).answer, "501");
}

TEST_F(StreakTest, ARetryKeyIsKeptAndFound) {
  Start();
  const int counter = BuildStreak();
  EXPECT_EQ(Do(Increment, {.key = support::ToyKey("once")}).kind, OutcomeKind::kCommitted);
  EXPECT_EQ(Do(Increment, {.key = support::ToyKey("once")}).kind, OutcomeKind::kRepeated);
  EXPECT_EQ(StoredCounter(), counter + 1);
}

TEST_F(StreakTest, ALostReplyIsSettled) {
  Start(std::chrono::milliseconds(200));
  for (const auto cut : {support::FaultProxy::Cut::kAfter, support::FaultProxy::Cut::kBefore}) {
    const int counter = BuildStreak();
    proxy().CutNextCommit(cut);
    const OutcomeKind kind = Do(Increment).kind;
    ASSERT_NE(kind, OutcomeKind::kUnknown);
    EXPECT_EQ(StoredCounter(), counter + (kind == OutcomeKind::kCommitted ? 1 : 0));
  }
  EXPECT_EQ(committer().counters().unknown, 2U);
}

TEST_F(StreakTest, ARequestThatIsStillInTransitIsNotReportedAsFailed) {
  Start();
  std::function<void()> in_transit;
  std::atomic<bool> delays = false;
  int looks = 0;
  const auto deliver = [&] { in_transit ? std::exchange(in_transit, nullptr)() : void(); };
  hooks().begin_optimistic = [&]() -> std::unique_ptr<OptimisticTransaction> {
    auto real = ours().BeginOptimistic();
    return real != nullptr && delays.exchange(false)
               ? std::make_unique<DelayedTransaction>(std::move(real), in_transit)
               : std::move(real);
  };
  hooks().before_begin = [&] {
    if (in_transit && ++looks == 2) {
      deliver();
    }
    return absl::OkStatus();
  };
  const int counter = BuildStreak();
  delays = true;
  const OutcomeKind kind = Do(Increment).kind;
  TearDown();
  deliver();
  EXPECT_EQ(kind, OutcomeKind::kCommitted);
  EXPECT_EQ(StoredCounter(), counter + 1);
}

TEST_F(StreakTest, ACommandIsNotJudgedAtATimeBeforeItsArrival) {
  Start(Duration::zero());
  support::Outcomes late;
  std::optional<Timestamp> arrived;
  hooks().begin_reading = [&](const Cursors& after, Deadline deadline) {
    auto transaction = ours().BeginReading(after, deadline);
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

TEST_F(StreakTest, NewsThatCameWithTheLockServesOnlyTheQuestionsThatItAnswers) {
  Start(Duration::zero());
  const Record first = support::AppendOne(ours(), support::kThings, "a", "1");
  ASSERT_EQ(Do(Increment, {.key = support::ToyKey("once")}).kind, OutcomeKind::kCommitted);
  const Cursors start = {{support::kThings}};
  const Cursors later = {{support::kThings, first.position, first.digest}};
  const auto read = [this](const Cursors& early, const Question& question) {
    return ours().BeginReading(early, Soon()).value()->Read(question).value();
  };
  const LockedState advanced = read(start, {.after = later});
  EXPECT_TRUE(advanced.read_after.has_value());
  EXPECT_EQ(advanced.news.after, later);
  EXPECT_EQ(advanced.news.rows.size(), 1U);
  EXPECT_EQ(read(later, {.after = start}).news.rows.size(), 2U);
  EXPECT_EQ(read(start, {.after = start, .answers = {support::ToyKey("once").key}}).answers.size(),
            1U);
}

}  // namespace
}  // namespace engine::postgres
