// Committer lets any number of waiting writers share one transaction: group commit, the
// coalescer's twin.
//
// Whatever queued while the last transaction committed is the next batch; nobody waits for
// company. Under the journal's lock the news is folded first, then each command judges itself
// against that newest state, reading through a footprint. A command that touches what an earlier
// one of the batch changed moves to the head of the next batch, so every outcome is one that some
// serial order gives. Refusals rest on committed state and are answered at once, or after
// the transaction's commit if a synchronous standby may lack that state. What was
// proposed is numbered, sealed (one audit entry a command) and committed together.
//
// If such a command allows it (Proposal::shares_commit), it is instead judged in a later round of
// the same batch, on a private view with the rows so far. Each round has its own `tx`; all commit
// together, and every answer of a later round waits for that.
//
// Urgent commands go first, and then the tenants take turns. A batch takes no further command once
// it has been judged for `batch_time`. A command that has waited so long that it could not outlive
// the commit fails at once, because the batch would fail with it.
//
// The batch closes when the lock is granted, and the store is asked about its fences and retry
// keys. A command whose fence does not hold is refused, one whose answer is kept gets that; the
// others are none the worse.
//
// While the lock is waited for, whoever's deadline passes is told so at once; the wait itself goes
// on for as long as anyone has time who was there when it began. To give up with the first one
// would send the others to the end of the queue for the lock again and again.
//
// If the transaction fails through the fault of a command, each is tried alone, once, so that only
// the guilty one gets the error; if the store was at fault, they are tried together once more
// before that. If its outcome is unknown, the committer takes the lock again (which waits for a
// transaction that still runs) and compares the digest of the batch's last row in every
// stream: equal means committed, anything else means it never can be.
//
// While the journal offers optimistic transactions (engine/journal.h), a batch is judged without
// the lock, and committed only if nobody else has written, its fences hold and its keys are new.
// Its refusals wait for the same check. The committer then also folds and answers each batch while
// the store writes the next. A miss brings the news, and the batch is judged again; after a second
// miss or any failure it takes the lock.
//
// While other processes write too, a batch is placed instead if its commands allow that
// (engine/write/placing.h). It then misses only if something that it has read has changed.

#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "engine/base/mutex.h"
#include "engine/base/thread.h"
#include "engine/heartbeat/proof.h"
#include "engine/state/follower.h"
#include "engine/write/batch.h"
#include "engine/write/command.h"

namespace engine::inline libhalo {

class CommandQueue;
class CommitEstimate;
class CommitTimes;

struct CommitterOptions {
  // Commands that wait at once, in the queue or because a conflict moved them to a later batch;
  // one more is refused with kResourceExhausted. Tenants that have few get a quarter more, and
  // urgent commands are taken up to twice this number.
  std::size_t max_queue = 4096;
  BatchLimits limits = {};
  // The audit stream; every proposal with an audit draft gets one entry there.
  StreamId audit_stream = StreamId::kInvalid;
  // Told of every commit; must outlive the committer. Optional.
  Proof* proof = nullptr;
  // Must outlive the committer. Null: no proposal outlives the audit.
  const AuditDebts* debts = nullptr;
  // Checks the stored entry that the next one would be chained to against the audit's healthy
  // projection. Optional.
  absl::Status (*check_audit_tail)(const StreamView& audit, const StreamTail& tail) = nullptr;
  CommitTimes* times = nullptr;      // Private to Halo, which shows them in its console.
  LineageWriter* lineage = nullptr;  // Private to Halo. A Store sets it.
  // The time for judging a batch, later rounds included. It has no limit by default.
  std::optional<Duration> batch_time = {};
  // It times the judging and the commits, and must be the clock of the commands' deadlines.
  const Clock* clock = &SystemClock();
  // Whether the thread stays awake for a moment after a commit. A writer in the same process often
  // comes back sooner than a sleeping processor wakes up.
  bool lingers = false;
  // Without this, no batch is placed.
  Describe describe = {};
};

// Thread-safe. Submit never blocks.
class Committer {
 public:
  // `audit` may be null; otherwise committed audit entries are delivered there too. The first
  // transaction confirms the history that was replayed.
  Committer(Journal& journal, Follower& follower, Follower* audit, CommitterOptions options);
  // Fails what still waits with kUnavailable; a transaction under way is finished first.
  ~Committer();

  // Takes the command; its Finish tells the outcome. A refused one (queue full, stopping) is
  // finished before Submit returns.
  void Submit(std::unique_ptr<Command> command);
  // Works like Submit, which gives all commands to the tenant without a name.
  void SubmitFor(std::string tenant, std::unique_ptr<Command> command);
  // Returns whether the queue would take a command of this tenant that is not urgent.
  bool HasPlaceFor(std::string_view tenant) const;

  // Returns whether a batch was placed a moment ago. The reply to such a batch has all news.
  bool IsPlacing() const { return policy_.IsPlacing(options_.clock->SinceBoot()); }

  // Reports damage in audit entries that were folded earlier. The audit takes no entries until this
  // is called with Ok.
  void SetAuditDamage(absl::Status damage);

  struct Counters {
    std::uint64_t batches = 0;       // Transactions that committed.
    std::uint64_t commands = 0;      // Judged, however they ended.
    std::uint64_t records = 0;       // Committed, audit entries included.
    std::uint64_t deferred = 0;      // Moved to a later batch by a conflict.
    std::uint64_t failed = 0;        // Transactions that failed.
    std::uint64_t unknown = 0;       // Transactions whose outcome had to be settled.
    std::uint64_t repeated = 0;      // Commands that were answered with what was kept.
    std::uint64_t key_reused = 0;    // Commands whose key was another request's.
    std::uint64_t audit_errors = 0;  // Commands whose audit entry could not be appended.
    std::uint64_t optimistic = 0;    // Of `batches`, those that were judged without the lock.
    std::uint64_t missed = 0;    // Transactions that wrote nothing, because they assumed too much.
    std::uint64_t too_late = 0;  // Commands that failed because they could not outlive a commit.
    std::uint64_t timed_batches = 0;  // Batches that left commands waiting when their time ended.
    // The commands that have committed, by the Pin of their batch.
    std::array<std::uint64_t, kPinNames.size()> writes = {};
  };
  Counters counters() const;

 private:
  using Commands = std::deque<PendingCommand>;

  // What is asked and answered under one grant of the lock.
  struct Session {
    Commands commands;
    Question question;
    LockedState state;
  };

  struct Unanswered {
    Batch batch;
    LockedState state;
  };
  // The committer does this work for committed optimistic transactions while the store writes the
  // next one, or when there is no next one.
  struct Leftovers {
    std::unique_ptr<Unanswered> last;  // Not folded or answered yet.
    std::vector<News> audit;           // Answered, but not folded by the audit's follower.
  };

  void CommitUntilStopped();
  // Works as RunOptimistic, but returns nothing if the next batch must be pinned. It sets `pin_`.
  std::optional<bool> RunPlaced(Leftovers& left);
  void CommitPlaced(PlacedTransaction& transaction, Batch batch, const View& view, Duration began);
  // Commits the next batch or answers the last one. False if it can do neither.
  bool RunOptimistic(Leftovers& left);
  void CommitOptimistic(OptimisticTransaction& transaction, Batch batch, Duration began,
                        Leftovers& left);
  // Judges the commands of a batch again that wrote nothing. With `found`, retries get their
  // answer.
  void Missed(Batch& batch, const Question& assumed, const std::optional<LockedState>& found);
  bool MayGuess(const LockedState& expected, const View& view, const Unanswered* last);
  // False if there is no such batch.
  bool AnswerLast(Leftovers& left);
  void FinishAll(Leftovers& left);
  void NoteRows(const Batch& batch);
  void NoteCommit(const Origin& origin, Duration began, Duration sent) const;
  void RunTransaction(Deadline patience);
  absl::StatusOr<std::unique_ptr<Transaction>> BeginCaughtUp(Deadline patience, Session& session);
  void PutBackLate(Session& session);
  absl::Status AuditHealth(const LockedState& state) const;
  Batch NewBatch(const Question& question, absl::Status audit_health) const;
  void EndHeldAnswers(Batch& batch, const CommitOutcome& outcome);
  bool IsTooLate(const PendingCommand& pending, Duration now) const;
  void JudgeAll(Commands& commands, const View& view, const LockedState& state, Batch& batch);
  // `expires` is that of an optimistic transaction.
  void Settle(Batch batch, const LockedState& state, std::optional<Timestamp> expires = {});
  std::optional<bool> AwaitOutcome(Batch& batch,
                                   absl::FunctionRef<absl::StatusOr<bool>(Deadline)> has_committed);
  void Committed(Batch& batch, const LockedState& state);
  void Answer(Batch& batch);
  void Failed(Batch& batch, const absl::Status& why);

  Journal& journal_;
  Follower& follower_;
  Follower* const audit_;
  const CommitterOptions options_;
  const std::unique_ptr<CommandQueue> queue_;
  const std::unique_ptr<CommitEstimate> estimate_;
  PlacingPolicy policy_;
  Pin pin_ = Pin::kAlone;  // Of the next batch.
  mutable Mutex mutex_;
  absl::Status audit_damage_ ABSL_GUARDED_BY(mutex_);
  Counters counters_ ABSL_GUARDED_BY(mutex_);
  Thread thread_;
};

}  // namespace engine::inline libhalo
