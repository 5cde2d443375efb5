#include "tests/simulation/connection.h"

#include "engine/backend/append_check.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/memory/key_value.h"

namespace simulation {
namespace {

using absl::StatusOr;
using engine::CommitOutcome;
using engine::Deadline;
using engine::KeptAnswer;
using engine::LockedState;
using engine::Record;

// What the server holds for an open transaction.
struct Locks {
  Incarnation& server;
  engine::memory::Turn::Held journal;
  engine::memory::LockedTerms terms = {};
};

struct Channel {
  // Like the Postgres backend, it refuses the reply of an incarnation whose successor it has seen.
  template <class Work>
  std::invoke_result_t<Work, Incarnation&> Call(Deadline deadline, const Work& work) {
    if (deadline.HasPassed()) {
      return absl::DeadlineExceededError("the deadline has passed");
    }
    if (!network.send()) {
      return absl::UnavailableError("the request was dropped");
    }
    Incarnation& server = database.current();
    auto result = work(server);
    if (is_closed) {
      RollBack();
    }
    if (!network.receive() || server.life.epoch < newest_epoch) {
      return absl::UnavailableError("the reply was dropped");
    }
    newest_epoch = server.life.epoch;
    return result;
  }

  StatusOr<std::shared_ptr<Locks>> TakeLock(Incarnation& server, Deadline deadline) {
    const auto locks = std::make_shared<Locks>(Locks{server, server.lock.Take(deadline)});
    if (locks->journal == nullptr) {
      return WithReason(engine::Reason::kLockBusy,
                        absl::DeadlineExceededError("waiting for the journal's lock"));
    }
    const engine::MutexLock lock(mutex);
    if (&server == &database.current()) {
      open = locks;
    }
    return locks;
  }

  void RollBack() {
    const engine::MutexLock lock(mutex);
    if (const auto locks = open.lock()) {
      locks->terms.Leave();
      locks->journal.reset();
    }
  }

  CommitOutcome Append(const Locks& locks, engine::Appending appending, Deadline deadline) {
    const absl::Status status =
        deadline.HasPassed() || locks.journal == nullptr
            ? absl::DeadlineExceededError("the transaction ended before the commit")
            : locks.server.Append(appending.rows, appending.answers);
    if (!status.ok()) {
      return {CommitOutcome::Kind::kFailed, status};
    }
    SetGuess(locks.server.Read(engine::Question()));
    return {CommitOutcome::Kind::kCommitted, status};
  }

  std::optional<LockedState> SetGuess(std::optional<LockedState> state) {
    const engine::MutexLock lock(mutex);
    return std::exchange(guess, std::move(state));
  }

  Database& database;
  const Network network;
  std::atomic<std::uint64_t> newest_epoch = 0;
  std::atomic<bool> is_closed = false;
  engine::Mutex mutex = {};
  std::weak_ptr<Locks> open ABSL_GUARDED_BY(mutex) = {};
  std::optional<LockedState> guess ABSL_GUARDED_BY(mutex) = {};
};

StatusOr<LockedState> ReadLocked(Locks& locks, const engine::Question& question,
                                 Deadline deadline) {
  LockedState state = locks.server.Read(question);
  ASSIGN_OR_RETURN(state.fences, locks.terms.Judge(locks.server.leases, question.fences, deadline));
  return state;
}

CommitOutcome OutcomeWithoutReply(const absl::Status& why) {
  return {
      absl::IsDeadlineExceeded(why) ? CommitOutcome::Kind::kFailed : CommitOutcome::Kind::kUnknown,
      why};
}

class LockingTransaction final : public engine::Transaction {
 public:
  LockingTransaction(Channel& channel, std::shared_ptr<Locks> locks, Deadline deadline)
      : channel_(channel), locks_(std::move(locks)), deadline_(deadline) {}
  // The mutex keeps a kill of the process from interrupting the rollback.
  ~LockingTransaction() override {
    const engine::MutexLock lock(channel_.mutex);
    locks_.reset();
  }

  StatusOr<LockedState> Read(const engine::Question& question) override {
    return channel_.Call(deadline_, [&](const Incarnation& server) {
      return &server == &locks_->server ? ReadLocked(*locks_, question, deadline_)
                                        : absl::UnavailableError("the database has stopped");
    });
  }

  absl::Status Append(std::vector<Record> rows, std::vector<KeptAnswer> answers) override {
    const Node& head = locks_->server.head();
    RETURN_IF_ERROR(CheckAppend(channel_.database.catalogue, head.tails, head.tx, {rows, answers}));
    rows_ = std::move(rows);
    answers_ = std::move(answers);
    return absl::OkStatus();
  }

  CommitOutcome Commit(Deadline deadline) override {
    const auto outcome = channel_.Call(deadline, [&](Incarnation&) -> StatusOr<CommitOutcome> {
      return channel_.Append(*std::exchange(locks_, nullptr), {rows_, answers_}, deadline);
    });
    const engine::MutexLock lock(channel_.mutex);
    locks_.reset();
    return outcome.value_or(OutcomeWithoutReply(outcome.status()));
  }

 private:
  Channel& channel_;
  std::shared_ptr<Locks> locks_;
  const Deadline deadline_;
  std::vector<Record> rows_;
  std::vector<KeptAnswer> answers_;
};

class GuessingTransaction final : public engine::OptimisticTransaction {
 public:
  GuessingTransaction(Channel& channel, LockedState guess)
      : channel_(channel), expected_(std::move(guess)) {
    expected_.clock = began_;
    expected_.now = began_;
    for (const engine::StreamTail& tail : expected_.tails) {
      expected_.now = std::max(expected_.now, tail.at);
    }
  }

  const LockedState& expected() const override { return expected_; }
  engine::Timestamp expires() const override { return {began_.micros + 250'000}; }

  engine::OptimisticOutcome CommitIf(const engine::Question& assumed, std::span<const Record> rows,
                                     std::span<const KeptAnswer> answers, Deadline deadline,
                                     const std::function<void()>& meanwhile) override {
    meanwhile();
    const auto outcome = channel_.Call(deadline, [&](Incarnation& server) {
      return Attempt(server, assumed, {rows, answers}, deadline);
    });
    return outcome.value_or(engine::OptimisticOutcome{OutcomeWithoutReply(outcome.status())});
  }

 private:
  StatusOr<engine::OptimisticOutcome> Attempt(Incarnation& server, const engine::Question& assumed,
                                              engine::Appending appending, Deadline deadline) {
    ASSIGN_OR_RETURN(const auto locks, channel_.TakeLock(server, deadline));
    ASSIGN_OR_RETURN(LockedState state, ReadLocked(*locks, assumed, deadline));
    engine::OptimisticOutcome outcome{{CommitOutcome::Kind::kFailed, absl::AbortedError("missed")}};
    if (state.news.origin != expected_.news.origin || server.Now() < began_ ||
        server.Now() > expires() || !std::ranges::all_of(state.fences, &absl::Status::ok)) {
      return outcome;
    }
    if (state.last_tx != expected_.last_tx || !state.answers.empty()) {
      outcome.found = std::move(state);
    } else if (appending.rows.empty()) {
      outcome.commit = {CommitOutcome::Kind::kCommitted, absl::OkStatus()};
    } else {
      outcome.commit = channel_.Append(*locks, appending, deadline);
    }
    return outcome;
  }

  Channel& channel_;
  const engine::Timestamp began_ = channel_.database.clock.Now();
  LockedState expected_;
};

class RemoteJournal final : public engine::Journal {
 public:
  explicit RemoteJournal(Channel& channel) : channel_(channel) {}

  const engine::Catalogue& catalogue() const override { return channel_.database.catalogue; }

  StatusOr<std::unique_ptr<engine::Transaction>> Begin(Deadline deadline) override {
    using Result = StatusOr<std::unique_ptr<engine::Transaction>>;
    return channel_.Call(deadline, [&](Incarnation& server) -> Result {
      ASSIGN_OR_RETURN(auto locks, channel_.TakeLock(server, deadline));
      return std::make_unique<LockingTransaction>(channel_, std::move(locks), deadline);
    });
  }

  std::unique_ptr<engine::OptimisticTransaction> BeginOptimistic() override {
    std::optional<LockedState> guess = channel_.SetGuess(std::nullopt);
    return guess && guess->news.origin.id == std::to_string(channel_.newest_epoch)
               ? std::make_unique<GuessingTransaction>(channel_, *std::move(guess))
               : nullptr;
  }

  StatusOr<engine::News> ReadAfter(const engine::Cursors& after, Deadline deadline) override {
    return channel_.Call(deadline, [&](const Incarnation& server) -> StatusOr<engine::News> {
      const engine::Timestamp clock = server.Now();
      engine::News news = server.head().NewsAfter(after);
      news.origin = server.life.origin;
      news.clock = clock;
      return news;
    });
  }

  StatusOr<std::vector<Record>> ReadStream(engine::StreamId stream, engine::Position from,
                                           int limit, Deadline deadline) override {
    ASSIGN_OR_RETURN(const Node* head, Head(deadline));
    const engine::Position before{std::max<std::uint64_t>(Raw(from), 1) - 1};
    std::vector<Record> rows;
    for (const Record* row : head->RowsAfter(stream, before)) {
      if (std::ssize(rows) == limit) {
        break;
      }
      rows.push_back(*row);
    }
    return rows;
  }

  StatusOr<std::vector<engine::StreamTail>> Tails(Deadline deadline) override {
    ASSIGN_OR_RETURN(const Node* head, Head(deadline));
    return head->tails;
  }

  absl::Status Scan(const engine::ScanOptions& options, const engine::RowSink& sink,
                    Deadline deadline) override {
    ASSIGN_OR_RETURN(const Node* head, Head(deadline));
    if (options.on_tails) {
      RETURN_IF_ERROR(options.on_tails(head->tails));
    }
    for (const engine::StreamCursor& cursor : options.after) {
      for (const Record* row : head->RowsAfter(cursor.stream, cursor.position)) {
        if (row->tx <= options.through.value_or(row->tx)) {
          RETURN_IF_ERROR(sink({row, 1}));
        }
      }
    }
    return absl::OkStatus();
  }

  StatusOr<int> PruneAnswers(engine::Duration age, int limit, Deadline deadline) override {
    return channel_.Call(deadline, [&](Incarnation& server) -> StatusOr<int> {
      return server.PruneAnswers(age, limit);
    });
  }

  StatusOr<std::vector<engine::Timestamp>> ReplaceAnswers(engine::Timestamp from,
                                                          engine::Timestamp until,
                                                          const std::string& answer, int limit,
                                                          Deadline deadline) override {
    return channel_.Call(deadline,
                         [&](Incarnation& server) -> StatusOr<std::vector<engine::Timestamp>> {
                           return server.ReplaceAnswers(from, until, answer, limit);
                         });
  }

  StatusOr<engine::Floor> Compact(const engine::CompactionStep& step, Deadline deadline) override {
    return channel_.Call(deadline, [&](Incarnation& server) { return server.Compact(step); });
  }

  StatusOr<const Node*> Head(Deadline deadline) {
    return channel_.Call(deadline, [](const Incarnation& server) -> StatusOr<const Node*> {
      return &server.head();
    });
  }

 private:
  Channel& channel_;
};

class RemoteEngine final : public Connection,
                           engine::Leases,
                           engine::Presence,
                           engine::memory::Rows {
 public:
  RemoteEngine(Database& database, Network network) : channel_{database, std::move(network)} {}

  engine::Journal& journal() override { return journal_; }
  engine::KeyValue& key_value() override { return key_value_; }
  engine::Leases& leases() override { return *this; }
  engine::Presence& presence() override { return *this; }
  engine::Budgets* budgets() override { return channel_.database.budgets.get(); }
  absl::Status CheckReady(Deadline deadline) override { return journal_.Head(deadline).status(); }
  std::string backend() const override { return "forking"; }

  void Close() override {
    channel_.is_closed = true;
    channel_.RollBack();
  }

 private:
  StatusOr<engine::LeaseAnswer> Acquire(const std::string& name, const std::string& holder,
                                        engine::Duration ttl, Deadline deadline) override {
    return channel_.Call(deadline, [&](Incarnation& server) {
      return server.leases.Acquire(name, holder, ttl, deadline);
    });
  }

  StatusOr<engine::LeaseAnswer> Renew(const engine::Fence& term, engine::Duration ttl,
                                      Deadline deadline) override {
    return channel_.Call(
        deadline, [&](Incarnation& server) { return server.leases.Renew(term, ttl, deadline); });
  }

  absl::Status Release(const engine::Fence& term, Deadline deadline) override {
    return channel_.Call(
        deadline, [&](Incarnation& server) { return server.leases.Release(term, deadline); });
  }

  StatusOr<engine::Life> NoteLife(Deadline deadline) override {
    return channel_.Call(
        deadline, [](const Incarnation& server) -> StatusOr<engine::Life> { return server.life; });
  }

  StatusOr<engine::Whereabouts> ReadWhereabouts(Deadline deadline) override {
    return channel_.Call(deadline, [](const Incarnation& server) -> StatusOr<engine::Whereabouts> {
      return server.whereabouts;
    });
  }

  StatusOr<engine::Pulse> Beat(const engine::Replica& self, Deadline deadline) override {
    return channel_.Call(deadline, [&](Incarnation& server) -> StatusOr<engine::Pulse> {
      ASSIGN_OR_RETURN(engine::Pulse pulse, server.presence.Beat(self, deadline));
      pulse.life = server.life;
      return pulse;
    });
  }

  absl::Status Change(const engine::memory::RowKey& key, const Decide& decide,
                      Deadline deadline) override {
    return channel_.Call(deadline,
                         [&](Incarnation& server) { return server.Change(key, decide, deadline); });
  }

  StatusOr<std::optional<engine::memory::Row>> Read(
      const engine::memory::RowKey& key) const override {
    return channel_.Call(Deadline::Infinite(),
                         [&](const Incarnation& server) { return server.Read(key); });
  }

  StatusOr<int> Sweep(int limit, Deadline deadline) override {
    return channel_.Call(deadline,
                         [&](Incarnation& server) { return server.Sweep(limit, deadline); });
  }

  engine::Timestamp Now() const override { return channel_.database.clock.Now(); }

  mutable Channel channel_;
  RemoteJournal journal_{channel_};
  engine::memory::RowKeyValue key_value_{*this};
};

}  // namespace

std::unique_ptr<Connection> Connect(Database& database, Network network) {
  return std::make_unique<RemoteEngine>(database, std::move(network));
}

}  // namespace simulation
