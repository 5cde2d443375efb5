#include "engine/write/batch.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"

namespace engine::inline libhalo {
namespace {

void Fail(Command& command, absl::Status why) {
  command.Finish({.kind = CommandOutcome::Kind::kFailed, .why = std::move(why)});
}

bool IsAlone(const PendingCommand& pending) {
  return pending.stage == PendingCommand::Stage::kAlone;
}

}  // namespace

void AddTerms(const Command& command, Question& question) {
  if (const RetryKey* key = command.retry_key(); key != nullptr) {
    question.answers.push_back(key->key);
    // No commit would fail for a former key, so it goes before Question::optional_answers.
    if (!key->former_key.empty()) {
      question.answers.insert(question.answers.begin(), key->former_key);
    }
  }
  const Fence* fence = command.fence();
  if (fence != nullptr && std::ranges::find(question.fences, *fence) == question.fences.end()) {
    question.fences.push_back(*fence);
  }
}

Question QuestionOf(const std::deque<PendingCommand>& commands, Cursors after) {
  Question question{.after = std::move(after)};
  for (const bool is_late : {false, true}) {
    for (const PendingCommand& pending : commands) {
      if (pending.is_key_unchecked == is_late) {
        AddTerms(*pending.command, question);
        question.optional_answers += is_late ? 1 : 0;
      }
    }
  }
  if (std::ranges::any_of(commands, [](const auto& one) {
        return one.stage >= PendingCommand::Stage::kAllKeysRead;
      })) {
    question.optional_answers = 0;
  }
  return question;
}

Batch::Batch(const Catalogue& catalogue, BatchPlan plan, StreamId audit_stream, BatchLimits limits,
             const AuditDebts* debts, const Describe* describe)
    : catalogue_(catalogue),
      plan_(std::move(plan)),
      max_commands_(limits.commands),
      builder_(catalogue, audit_stream, debts, limits.bytes),
      describe_(describe) {
  if (describe != nullptr) {
    dependencies_.emplace();
  }
}

void Batch::NoteCheckedReads(Tx last_tx) {
  const std::uint64_t own = rows().empty() ? 0 : Raw(rows().back().tx) - Raw(rows().front().tx) + 1;
  for (Held& held : held_) {
    held.tx = Tx{Raw(last_tx) - own};
  }
}

// A few conflicting commands can wait for the next batch. Many are faster in rounds.
Pin Batch::FinalPin(const std::deque<PendingCommand>& left) const {
  const auto waits = [this](const PendingCommand& pending) { return WaitsForRound(pending); };
  if (std::cmp_greater(4 * std::ranges::count_if(left, waits), size())) {
    return Pin::kConflict;
  }
  const bool is_small =
      rows().size() <= kMaxPlacedRows && dependencies_ &&
      dependencies_->read_prefixes.size() <= kMaxPlacedPrefixes &&
      dependencies_->read_keys.size() + dependencies_->read_facts.size() <= kMaxPlacedReads;
  return is_small ? plan_.pin : Pin::kOther;
}

bool Batch::NotePin(Pin pin) {
  if (is_to_be_placed() && GUARD_AGAINST("placed.pins", pin != Pin::kNone)) {
    plan_.pin = pin;
    return true;
  }
  return false;
}

void Batch::NoteDependencies(const Footprint& footprint, const View& view) {
  if (!footprint.has_all_writes()) {
    dependencies_.reset();
  } else if (dependencies_) {
    (*describe_)(footprint, view, *dependencies_);
  }
}

bool Batch::Conflicts(const Footprint& footprint) const {
  return changed_.Touch(footprint) || ConflictsWithEarlierBatch(footprint);
}

bool Batch::ConflictsWithEarlierBatch(const Footprint& footprint) const {
  return !GUARD("committer.earlier-batch", plan_.earlier == nullptr) &&
         (plan_.earlier->changed_.Touch(footprint) ||
          GUARD_AGAINST("rounds.earlier-batch", plan_.earlier->changed_before_.Touch(footprint)));
}

bool Batch::WaitsForRound(const PendingCommand& pending) const {
  const bool has_failed = pending.stage >= PendingCommand::Stage::kRetried;
  return GUARD("rounds.opt-in", pending.shares_commit) &&
         GUARD("rounds.not-after-failure", !has_failed) && !IsFull() &&
         changed_.Touch(pending.last) && !IsAlone(kept_.front().pending) &&
         !ConflictsWithEarlierBatch(pending.last);
}

void Batch::BeginRound() {
  changed_before_.Merge(std::exchange(changed_, {}));
  has_later_rounds_ = true;
  // A report with the time of the stored one would be dropped.
  builder_.AdvanceClock();
}

Batch::Verdict Batch::Refuse(PendingCommand& pending, const CommandOutcome& outcome) {
  if (GUARD_AGAINST("committer.unchecked-key", pending.is_key_unchecked)) {
    return Verdict::kDeferred;
  }
  if (GUARD_AGAINST("committer.refusal-under-lock", plan_.way != CommitWay::kLocked) ||
      GUARD_AGAINST("rounds.held", has_later_rounds())) {
    return Hold(pending, outcome);
  }
  pending.command->Finish(outcome);
  return Verdict::kFinished;
}

Batch::Verdict Batch::Hold(PendingCommand& pending, const CommandOutcome& outcome) {
  held_.push_back(
      {std::move(pending), outcome.kind, outcome.why, outcome.tx, std::string(outcome.answer)});
  return Verdict::kFinished;
}

Batch::Verdict Batch::AnswerFromState(PendingCommand& pending, const CommandOutcome& outcome,
                                      const LockedState& state) {
  return GUARD_AGAINST("committer.held-answers", state.may_lack_standby) &&
                 !pending.is_key_unchecked
             ? Hold(pending, outcome)
             : Refuse(pending, outcome);
}

Batch::Verdict Batch::Judge(PendingCommand& pending, const View& view, const LockedState& state) {
  if (!GUARD("committer.deadline", !pending.command->deadline().HasPassed())) {
    Fail(*pending.command, absl::DeadlineExceededError("the deadline passed in the queue"));
    return Verdict::kFinished;
  }
  if (!GUARD("committer.other-store", view.refusal.ok())) {
    Fail(*pending.command, view.refusal);
    return Verdict::kFinished;
  }
  if (const std::optional<Verdict> plain = JudgeTerms(pending, state)) {
    return *plain;
  }
  if (IsFull() || Conflicts(pending.last) || NotePin(pending.command->pin())) {
    return Verdict::kDeferred;
  }
  Footprint footprint;
  footprint.CompareWith(&changed_);
  Proposal proposal = pending.command->Decide({.view = view,
                                               .now = builder_.OrderTime(state),
                                               .footprint = footprint,
                                               .clock = builder_.ClockTime(state),
                                               .audit_tail = builder_.AuditTail(state),
                                               .tails = builder_.Tails(state)});
  footprint.CompareWith(nullptr);
  // A refusal rests on the view, which is committed state, only while nothing it read was changed
  // by an earlier command of this batch.
  if (!GUARD("committer.conflict", !Conflicts(footprint))) {
    pending.last = std::move(footprint);
    pending.shares_commit = proposal.shares_commit;
    return Verdict::kDeferred;
  }
  NoteDependencies(footprint, view);
  if (NotePin(footprint.pin()) ||
      (is_to_be_placed() && builder_.BeginsBranch(proposal, view, state) &&
       NotePin(Pin::kBranch))) {
    return Verdict::kDeferred;
  }
  if (GUARD_AGAINST("committer.recovering",
                    view.is_recovering && !proposal.handling.outlives_audit)) {
    return Refuse(pending, {.kind = CommandOutcome::Kind::kFailed, .why = RecoveringError()});
  }
  if (proposal.records.empty() && !(proposal.handling.audits_alone && proposal.audit) &&
      !(proposal.handling.seals_debts && builder_.HasOpenDebts(view))) {
    return AnswerFromState(pending, {.kind = CommandOutcome::Kind::kNothing}, state);
  }
  if (absl::Status may = CheckMayWrite(*pending.command, proposal); !may.ok()) {
    return Refuse(pending, {.kind = CommandOutcome::Kind::kFailed, .why = std::move(may)});
  }
  const Verdict verdict = Keep(pending, std::move(proposal), view, state);
  if (verdict == Verdict::kKept) {
    changed_.Add(footprint);
  }
  return verdict;
}

std::optional<Batch::Verdict> Batch::JudgeTerms(PendingCommand& pending, const LockedState& state) {
  // A write that has committed gets its stored response, even if its term has ended since.
  if (const std::optional<Verdict> repeated = JudgeKey(pending, state)) {
    return repeated;
  }
  if (absl::Status fence = JudgeFence(*pending.command, state); !fence.ok()) {
    return Refuse(pending, {.kind = CommandOutcome::Kind::kFailed, .why = std::move(fence)});
  }
  return std::nullopt;
}

absl::Status Batch::JudgeFence(const Command& command, const LockedState& state) const {
  if (GUARD("committer.fence", command.fence() == nullptr) || plan_.way != CommitWay::kLocked) {
    return absl::OkStatus();
  }
  const auto fence = std::ranges::find(plan_.fences, *command.fence());
  const auto index = static_cast<std::size_t>(fence - plan_.fences.begin());
  if (index >= state.fences.size()) {
    return absl::InternalError("the store was not asked about the fence");
  }
  return state.fences[index];
}

absl::Status Batch::CheckMayWrite(const Command& command, const Proposal& proposal) const {
  for (const RecordDraft& draft : proposal.records) {
    const auto spec = std::ranges::find(catalogue_, draft.stream, &StreamSpec::id);
    const bool fenced =
        spec != catalogue_.end() && spec->fenced && !proposal.handling.repeats_lost_writes;
    if (!GUARD("committer.fenced-stream", !fenced || command.fence() != nullptr)) {
      return absl::FailedPreconditionError(
          absl::StrFormat("writes to stream %s require a lease", spec->name));
    }
  }
  return absl::OkStatus();
}

std::optional<Batch::Verdict> Batch::JudgeKey(PendingCommand& pending, const LockedState& state) {
  const Command& command = *pending.command;
  if (command.retry_key() == nullptr) {
    return std::nullopt;
  }
  const RetryKey& key = *command.retry_key();
  if (std::ranges::find(answers(), key.key, &KeptAnswer::key) != answers().end()) {
    return Verdict::kDeferred;  // Its twin is about to be committed.
  }
  const auto kept = std::ranges::find_if(state.answers, [&](const KeptAnswer& one) {
    return one.key == key.key || (one.key == key.former_key && command.IsFormerAnswer(one));
  });
  if (GUARD("committer.repeated", kept == state.answers.end())) {
    return std::nullopt;
  }
  const bool same = GUARD("committer.key-reused", command.Repeats(*kept));
  ++(same ? repeated_ : key_reused_);
  return AnswerFromState(
      pending,
      {.kind = same ? CommandOutcome::Kind::kRepeated : CommandOutcome::Kind::kKeyReused,
       .tx = kept->tx,
       .answer = same ? std::string_view(kept->answer) : std::string_view()},
      state);
}

Batch::Verdict Batch::Keep(PendingCommand& pending, Proposal proposal, const View& view,
                           const LockedState& state) {
  const absl::Status& audit_health =
      plan_.audit_health.ok() ? pending.audit_refusal : plan_.audit_health;
  const auto added = builder_.Add(*pending.command, std::move(proposal), audit_health, view, state);
  if (!added.ok()) {
    return Refuse(pending, {.kind = CommandOutcome::Kind::kFailed, .why = added.status()});
  }
  if (!added->has_value()) {
    return Verdict::kDeferred;
  }
  kept_.push_back({std::move(pending), **added});
  return Verdict::kKept;
}

void Batch::AddTermsTo(Question& question) const {
  for (const Kept& kept : kept_) {
    AddTerms(*kept.pending.command, question);
  }
  for (const Held& held : held_) {
    AddTerms(*held.pending.command, question);
  }
}

bool Batch::has_unchecked_keys() const {
  return std::ranges::any_of(kept_, [](const Kept& kept) { return kept.pending.is_key_unchecked; });
}

Deadline Batch::EarliestDeadline() const {
  Deadline earliest = Deadline::Infinite();
  for (const Kept& kept : kept_) {
    earliest = earliest.EarlierOf(kept.pending.command->deadline());
  }
  for (const Held& held : held_) {
    earliest = earliest.EarlierOf(held.pending.command->deadline());
  }
  return earliest;
}

void Batch::Finish(CommandOutcome::Kind kind, const absl::Status& why) {
  for (Kept& kept : kept_) {
    const bool written = kind == CommandOutcome::Kind::kCommitted;
    const auto records =
        written ? std::span<const Record>(rows()).subspan(kept.rows.first, kept.rows.count)
                : std::span<const Record>();
    kept.pending.command->Finish(
        {.kind = kind,
         .why = why,
         .tx = written ? Tx{Raw(records.back().tx) + tx_shift_} : Tx::kBeforeFirst,
         .records = is_to_be_placed() ? std::span<const Record>() : records});
  }
  kept_.clear();
}

void Batch::FinishLate(const absl::Status& why) {
  std::vector<Kept> in_time;
  for (Kept& kept : kept_) {
    if (kept.pending.command->deadline().HasPassed()) {
      kept.pending.command->Finish({.kind = CommandOutcome::Kind::kUnknown, .why = why});
    } else {
      in_time.push_back(std::move(kept));
    }
  }
  kept_ = std::move(in_time);
}

std::vector<PendingCommand> Batch::TakeBack() {
  std::vector<PendingCommand> pending;
  pending.reserve(kept_.size());
  for (Kept& kept : kept_) {
    pending.push_back(std::move(kept.pending));
  }
  kept_.clear();
  return pending;
}

void Batch::ReleaseAnswers() {
  for (const Held& held : std::exchange(held_, {})) {
    held.pending.command->Finish(
        {.kind = held.kind, .why = held.why, .tx = held.tx, .answer = held.answer});
  }
}

std::vector<PendingCommand> Batch::TakeBackAll() {
  std::vector<PendingCommand> taken = TakeBack();
  std::ranges::move(TakeBackHeld(), std::back_inserter(taken));
  std::ranges::stable_sort(taken, {}, &PendingCommand::arrived);
  return taken;
}

std::vector<PendingCommand> Batch::TakeBackHeld() {
  std::vector<PendingCommand> pending;
  pending.reserve(held_.size());
  for (Held& held : std::exchange(held_, {})) {
    pending.push_back(std::move(held.pending));
  }
  return pending;
}

}  // namespace engine::inline libhalo
