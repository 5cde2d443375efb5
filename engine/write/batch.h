// Batch: the commands of one commit, from the lock to the rows. Each gets its own `tx`.
//
// The pure part of the committer: judges commands in order against one view, puts conflicting
// ones aside, and holds back the answers that must wait for the commit. A TransactionBuilder turns
// what was proposed into rows. Talks to no store.

#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/backend/journal.h"
#include "engine/write/audit_debts.h"
#include "engine/write/command.h"
#include "engine/write/footprint.h"
#include "engine/write/placing.h"
#include "engine/write/transaction_builder.h"
#include "engine/write/way.h"

namespace engine::inline libhalo {

struct BatchLimits {
  // A batch takes no more commands once its rows reach this, by RowCost.
  std::size_t bytes = kMaxTransactionBytes / 2;
  std::size_t commands = 1024;
};

// A command that waits for, or is in, a transaction.
struct PendingCommand {
  // A transaction that misses or fails moves the command down this list, so no command is tried
  // for ever. Each stage keeps the precautions of those above it.
  enum class Stage {
    kNew,          // It may be placed or guessed.
    kMissed,       // It has missed once, and may be placed or guessed once more.
    kLocked,       // Its batch takes the lock before it is judged.
    kAllKeysRead,  // Its batch had a late retry, so all retry keys are looked up first.
    kRetried,      // Its transaction has failed. It is judged on committed rows, in a first round.
    kAlone,        // It gets a transaction to itself, and fails if that does.
  };

  void Advance(Stage to) { stage = std::max(stage, to); }
  // The first failure may be anybody's. After the second, the command is tried alone.
  void AdvanceAfterFailure() { Advance(stage < Stage::kRetried ? Stage::kRetried : Stage::kAlone); }

  std::unique_ptr<Command> command;
  std::string tenant = {};  // Tenants take turns in the queue.
  Stage stage = Stage::kNew;
  Duration arrived = {};  // By Clock::SinceBoot.
  // It came after the store was asked for keys, so it may be a retry all the same.
  bool is_key_unchecked = false;
  // Why the store refused its audit entry in the last transaction, which it had alone.
  absl::Status audit_refusal = absl::OkStatus();

  // These describe the judgement that a conflict made void. While an earlier command of a batch
  // changes what `last` names, to judge again would most likely be in vain: a queue for one key
  // costs a judgement a commit, not one a commit and waiting command.
  Footprint last = {};
  bool shares_commit = false;
  int deferrals = 0;  // How often a conflict has moved it to a later batch.
};

// Adds the command's key, and its fence unless that is there.
void AddTerms(const Command& command, Question& question);

// Returns the question that these commands need. Keys that came during the wait for the lock are
// nearly always new, so the store may skip them, unless such a key has just failed a batch.
Question QuestionOf(const std::deque<PendingCommand>& commands, Cursors after);

class Batch;

// Says how a batch is going to commit. Unless its way is the locked one, its view may be outdated,
// so Judge holds every answer for the commit, and assumes that fences hold.
struct BatchPlan {
  CommitWay way = CommitWay::kLocked;
  Pin pin = Pin::kAlone;  // It is Pin::kNone exactly if the way is the placed one.
  // A guessed batch may follow one that has committed, but whose rows the view does not show yet.
  const Batch* earlier = nullptr;
  // For a locked batch, these are the fences that LockedState::fences tells of.
  std::span<const Fence> fences = {};
  // If the audit cannot be continued, every command that wants an entry fails with this.
  absl::Status audit_health = absl::OkStatus();
};

// One thread; never blocks.
class Batch {
 public:
  // With `debts`, a proposal that outlives the audit owes its entry instead of failing. With
  // `describe`, the batch collects its dependencies. Both must outlive it.
  Batch(const Catalogue& catalogue, BatchPlan plan, StreamId audit_stream, BatchLimits limits,
        const AuditDebts* debts = nullptr, const Describe* describe = nullptr);

  // Returns why the batch is not placed. If one that is to be placed meets a command that needs its
  // exact place, Judge defers that command, and this returns its reason.
  Pin pin() const { return plan_.pin; }
  // Returns why a judged batch cannot be placed after all, or Pin::kNone. `left` are the commands
  // that it has not taken.
  Pin FinalPin(const std::deque<PendingCommand>& left) const;
  bool is_to_be_placed() const { return plan_.way == CommitWay::kPlaced; }
  // Null if they were not collected, or may lack a change.
  const Dependencies* dependencies() const { return dependencies_ ? &*dependencies_ : nullptr; }
  // Gives the commands the numbers that the database has chosen. REQUIRES: there are rows.
  void NotePlace(Tx last_tx) { tx_shift_ = Raw(last_tx) - Raw(rows().back().tx); }
  // Notes that the database has found the reads current, and that the journal has then ended with
  // `last_tx`. A command without records gets the number before the batch's rows.
  void NoteCheckedReads(Tx last_tx);
  // Lets `lineage`, if not null, put its record before the first command's rows.
  void SetLineage(LineageWriter* lineage) { builder_.SetLineage(lineage); }

  // Judges `pending` and keeps it, or hands it back:
  //   kept      it proposed records; they are rows now
  //   finished  it was past its deadline, or its fence does not hold, or it was answered before,
  //             or proposed nothing, or proposed what the journal's limits refuse: it was told,
  //             or its answer is held because the state is a guess or may lack a standby
  //   deferred  it touches what an earlier command changed, or has its key, or there is no room:
  //             `pending` belongs to the next batch
  enum class Verdict { kKept, kFinished, kDeferred };
  Verdict Judge(PendingCommand& pending, const View& view, const LockedState& state);

  // Whether a deferred command may be judged in the next round, and waits only for this one.
  bool WaitsForRound(const PendingCommand& pending) const;
  // The commands that follow get a time that is one microsecond later.
  // Their view must have all rows so far. REQUIRES: this round has kept a command.
  void BeginRound();
  bool has_later_rounds() const { return has_later_rounds_; }

  const std::vector<Record>& rows() const { return builder_.rows(); }
  const std::vector<KeptAnswer>& answers() const { return builder_.answers(); }
  bool empty() const { return kept_.empty(); }
  std::size_t size() const { return kept_.size(); }
  bool IsFull() const { return kept_.size() >= max_commands_ || builder_.IsFull(); }
  bool holds_answers() const { return !held_.empty(); }
  // Adds the keys and fences of the kept commands and the held answers.
  void AddTermsTo(Question& question) const;
  bool has_unchecked_keys() const;
  // The earliest deadline of the kept commands and the held answers.
  Deadline EarliestDeadline() const;
  // How many were answered with what was kept, and refused because of it.
  std::uint64_t repeated() const { return repeated_; }
  std::uint64_t key_reused() const { return key_reused_; }
  // How many commands were refused, or owe their entry, because the audit is unavailable.
  std::uint64_t audit_errors() const { return builder_.audit_errors(); }

  // Tells those whose deadline has passed that the outcome is unknown; the others are kept.
  void FinishLate(const absl::Status& why);
  // Ends every kept command with `outcome`.
  void Finish(CommandOutcome::Kind kind, const absl::Status& why);
  // Gives the kept commands back, unfinished.
  std::vector<PendingCommand> TakeBack();
  // Gives the held answers to their commands. REQUIRES: the transaction has committed.
  void ReleaseAnswers();
  // Discards the held answers and gives their commands back, unfinished.
  std::vector<PendingCommand> TakeBackHeld();
  // Gives the commands of both kinds back, in the order of their arrival.
  std::vector<PendingCommand> TakeBackAll();

 private:
  struct Kept {
    PendingCommand pending;
    TransactionBuilder::RowRange rows;
  };

  struct Held {
    PendingCommand pending;
    CommandOutcome::Kind kind;
    absl::Status why;
    Tx tx;
    std::string answer;
  };

  // Whether the command's end is plain before it is judged.
  std::optional<Verdict> JudgeTerms(PendingCommand& pending, const LockedState& state);
  absl::Status JudgeFence(const Command& command, const LockedState& state) const;
  std::optional<Verdict> JudgeKey(PendingCommand& pending, const LockedState& state);
  Verdict AnswerFromState(PendingCommand& pending, const CommandOutcome& outcome,
                          const LockedState& state);
  Verdict Refuse(PendingCommand& pending, const CommandOutcome& outcome);
  Verdict Hold(PendingCommand& pending, const CommandOutcome& outcome);
  // Returns whether the command has pinned a batch that was to be placed.
  bool NotePin(Pin pin);
  void NoteDependencies(const Footprint& footprint, const View& view);
  bool Conflicts(const Footprint& footprint) const;
  bool ConflictsWithEarlierBatch(const Footprint& footprint) const;
  absl::Status CheckMayWrite(const Command& command, const Proposal& proposal) const;
  Verdict Keep(PendingCommand& pending, Proposal proposal, const View& view,
               const LockedState& state);

  const Catalogue& catalogue_;
  BatchPlan plan_;  // Only Judge looks at what it points to.
  const std::size_t max_commands_;
  TransactionBuilder builder_;
  bool has_later_rounds_ = false;
  const Describe* const describe_;
  std::optional<Dependencies> dependencies_;
  std::uint64_t tx_shift_ = 0;
  ChangedFacts changed_;  // By this round.
  ChangedFacts changed_before_;
  std::vector<Kept> kept_;
  std::vector<Held> held_;
  std::uint64_t repeated_ = 0;
  std::uint64_t key_reused_ = 0;
};

}  // namespace engine::inline libhalo
