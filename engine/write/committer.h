// Committer lets any number of waiting writers share one transaction, which is called group commit.
//
// Whatever has queued while the last transaction committed is the next batch. Each of its commands
// is judged: it reads a view through a footprint, and proposes records or refuses. A command that
// touches what an earlier one of the batch has changed is judged again, in a later round of this
// batch (rounds.h) or at the head of the next. So every outcome is one that some serial order
// gives. What was proposed is numbered, sealed with one audit entry a command, and committed
// together. A command whose fence does not hold is refused, and one whose answer is kept gets that
// answer.
//
// Urgent commands go first, and then the tenants take turns. A batch takes no further command once
// it has been judged for `batch_time`. A command that has waited so long that it could not outlive
// the commit fails at once, because the batch would fail with it.
//
// The committer's thread (committer.cc) takes each batch through these files of engine/write:
//
//   1. command_queue.h  holds the commands that wait.
//   2. way.h            explains the three ways to commit, and chooses one. Read it next.
//   3. placed_commit.h, guessed_commit.h or locked_commit.h talks to the journal. Each uses:
//      judging.h        to fill a Batch (batch.h), and
//      batch_end.h      to answer its commands, or to queue them again.

#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>

#include <absl/status/status.h>

#include "engine/backend/journal.h"
#include "engine/base/thread.h"
#include "engine/base/time_histogram.h"
#include "engine/heartbeat/proof.h"
#include "engine/state/follower.h"
#include "engine/write/batch.h"
#include "engine/write/command.h"

namespace engine::inline libhalo {

class CommitTimes;
struct CommitContext;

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
  // The times of the acknowledged transactions since the start.
  LatencyHistogram::Totals durations() const;

 private:
  const std::unique_ptr<CommitContext> context_;
  Thread thread_;
};

}  // namespace engine::inline libhalo
