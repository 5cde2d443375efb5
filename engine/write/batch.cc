#include "engine/write/batch.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/audit/audit_cover.h"
#include "engine/backend/append_check.h"
#include "engine/base/check.h"
#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/write/lineage_writer.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kDebtsAtOnce = 1024;

void Fail(Command& command, absl::Status why) {
  command.Finish({.kind = CommandOutcome::Kind::kFailed, .why = std::move(why)});
}

bool IsAlone(const PendingCommand& pending) {
  return pending.stage == PendingCommand::Stage::kAlone;
}

Timestamp StoreClockOf(const LockedState& state) {
  return GUARD("committer.clock", !state.clock.has_value()) ? state.now : *state.clock;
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

void Batch::MakeOptimistic(const Batch* earlier) {
  is_optimistic_ = true;
  earlier_ = earlier;
}

bool Batch::Conflicts(const Footprint& footprint) const {
  return changed_.Touch(footprint) || ConflictsWithEarlierBatch(footprint);
}

bool Batch::ConflictsWithEarlierBatch(const Footprint& footprint) const {
  return !GUARD("committer.earlier-batch", earlier_ == nullptr) &&
         (earlier_->changed_.Touch(footprint) ||
          GUARD_AGAINST("rounds.earlier-batch", earlier_->changed_before_.Touch(footprint)));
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
  ++round_;
}

// A report with the time of the stored one would be dropped. Order time still stands while the
// clock is behind, because `as_of` tells such rows by that.
Timestamp Batch::InRound(Timestamp time) const {
  return {time.micros + (GUARD("rounds.later-time", false) ? 0 : round_)};
}

Batch::Verdict Batch::Refuse(PendingCommand& pending, const CommandOutcome& outcome) {
  if (GUARD_AGAINST("committer.unchecked-key", pending.is_key_unchecked)) {
    return Verdict::kDeferred;
  }
  if (GUARD_AGAINST("committer.refusal-under-lock", is_optimistic_) ||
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
  if (IsFull() || Conflicts(pending.last)) {
    return Verdict::kDeferred;
  }
  Footprint footprint;
  footprint.CompareWith(&changed_);
  const auto& tails = kept_.empty() ? state.tails : tails_;
  const auto audit = std::ranges::find(tails, audit_stream_, &StreamTail::stream);
  Proposal proposal = pending.command->Decide(
      {view, std::max(state.now, InRound(StoreClockOf(state))), footprint,
       InRound(StoreClockOf(state)), audit == tails.end() ? nullptr : &*audit, tails});
  footprint.CompareWith(nullptr);
  // A refusal rests on the view, which is committed state, only while nothing it read was changed
  // by an earlier command of this batch.
  if (!GUARD("committer.conflict", !Conflicts(footprint))) {
    pending.last = std::move(footprint);
    pending.shares_commit = proposal.shares_commit;
    return Verdict::kDeferred;
  }
  if (GUARD_AGAINST("committer.recovering", view.is_recovering && !proposal.outlives_audit)) {
    return Refuse(pending, {.kind = CommandOutcome::Kind::kFailed, .why = RecoveringError()});
  }
  if (proposal.records.empty() && !(proposal.audits_alone && proposal.audit) &&
      (!proposal.seals_debts || OpenDebts(view, 1).empty())) {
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
  if (GUARD("committer.fence", command.fence() == nullptr) || is_optimistic_) {
    return absl::OkStatus();
  }
  const auto fence = std::ranges::find(question_.fences, *command.fence());
  const auto index = static_cast<std::size_t>(fence - question_.fences.begin());
  if (index >= state.fences.size()) {
    return absl::InternalError("the store was not asked about the fence");
  }
  return state.fences[index];
}

absl::Status Batch::CheckMayWrite(const Command& command, const Proposal& proposal) const {
  for (const RecordDraft& draft : proposal.records) {
    const auto spec = std::ranges::find(catalogue_, draft.stream, &StreamSpec::id);
    const bool fenced = spec != catalogue_.end() && spec->fenced && !proposal.repeats_lost_writes;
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
  if (std::ranges::find(answers_, key.key, &KeptAnswer::key) != answers_.end()) {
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
  const bool begins_branch =
      kept_.empty() && lineage_ != nullptr && lineage_->IsDue(proposal, view, state);
  if (begins_branch ? lineage_->IsBehind(view, state) : !kept_.empty() && proposal.detaches) {
    return Verdict::kDeferred;
  }
  if (kept_.empty()) {
    tails_ = state.tails;
  }
  const Tx last = kept_.empty() ? state.last_tx : rows_.back().tx;
  tx_ = GUARD_AGAINST("committer.own-number", true) || kept_.empty() ? Next(last) : last;
  const std::size_t rows_before = rows_.size();
  const std::size_t bytes_before = bytes_;
  absl::Status sealed = begins_branch ? BeginBranch(proposal, view, state) : absl::OkStatus();
  const std::size_t first_row = rows_.size();
  const absl::Status& audit_health = audit_health_.ok() ? pending.audit_refusal : audit_health_;
  if (sealed.ok()) {
    sealed = Seal(std::move(proposal), audit_health, view, state);
  }
  if (sealed.ok() && pending.command->retry_key() != nullptr) {
    sealed = AddAnswer(*pending.command, first_row);
  }
  if (sealed.ok()) {
    kept_.push_back({std::move(pending), first_row, rows_.size() - first_row});
    return Verdict::kKept;
  }
  rows_.resize(rows_before);
  bytes_ = bytes_before;
  tails_ = TailsAfter(catalogue_, state.tails, rows_);
  if (absl::IsResourceExhausted(sealed) && ReasonOf(sealed) == Reason::kNone) {
    if (!kept_.empty()) {
      return Verdict::kDeferred;  // Too large for what room is left, perhaps not for a whole batch.
    }
    // Nor will it ever fit: whoever sent it must not think that it is a matter of waiting.
    sealed = absl::InvalidArgumentError(std::string(sealed.message()));
  }
  return Refuse(pending, {.kind = CommandOutcome::Kind::kFailed, .why = std::move(sealed)});
}

absl::Status Batch::BeginBranch(const Proposal& proposal, const View& view,
                                const LockedState& state) {
  ASSIGN_OR_RETURN(RecordDraft record, lineage_->Draft(proposal, view, state));
  return AppendRow(std::move(record), state);
}

absl::Status Batch::AddAnswer(Command& command, std::size_t first_row) {
  const RetryKey& key = *command.retry_key();
  std::string answer =
      command.AnswerToKeep({.kind = CommandOutcome::Kind::kCommitted,
                            .tx = tx_,
                            .records = std::span<const Record>(rows_).subspan(first_row)});
  bytes_ += AnswerCost(answer.size());
  if (bytes_ > kMaxTransactionBytes) {
    return absl::ResourceExhaustedError("the answer puts the transaction over its limit");
  }
  answers_.push_back({.key = key.key,
                      .request = key.request,
                      .answer = std::move(answer),
                      .tx = tx_,
                      .at = rows_.back().at});
  return absl::OkStatus();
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

absl::Status Batch::Seal(Proposal proposal, const absl::Status& audit_health, const View& view,
                         const LockedState& state) {
  const bool is_audited = !GUARD("committer.audit", !proposal.audit.has_value());
  if ((is_audited || proposal.seals_debts) && !audit_health.ok()) {
    audit_errors_ += is_audited ? 1 : 0;
    // An audit that is only being replayed after a failover is worth waiting for.
    const bool may_owe = is_audited && debts_ != nullptr &&
                         ReasonOf(audit_health) == Reason::kAuditUnavailable &&
                         GUARD("committer.outlives-audit", proposal.outlives_audit);
    return may_owe ? Owe(std::move(proposal), state) : audit_health;
  }
  const std::size_t first_row = rows_.size();
  for (RecordDraft& draft : proposal.records) {
    RETURN_IF_ERROR(AppendRow(std::move(draft), state));
  }
  if (proposal.seals_debts || is_audited) {
    RETURN_IF_ERROR(SealDebts(view, state));
  }
  const auto covers = std::span<const Record>(rows_).subspan(first_row, proposal.records.size());
  return is_audited ? AppendEntry(*proposal.audit, covers, state) : absl::OkStatus();
}

absl::Status Batch::Owe(Proposal proposal, const LockedState& state) {
  for (RecordDraft& draft : proposal.records) {
    draft.flags |= kAuditOwed;
    RETURN_IF_ERROR(AppendRow(std::move(draft), state));
  }
  const AuditCover cover = CoverOf(std::span<const Record>(rows_).last(proposal.records.size()));
  AuditDraft& entry = *proposal.audit;
  entry.details[kCoverRecordsDetail] = FormatCover(cover, catalogue_);
  entry.details[kCoverHashDetail] = cover.sha256;
  entry.details[kOwedSinceDetail] = FormatTimestamp(StoreClockOf(state));
  return AppendRow(debts_->Owe(entry, Next(TailOf(debts_->stream()).position)), state);
}

// The view does not show what this batch has sealed, so only one of its commands gets the debts.
std::vector<AuditDebts::Debt> Batch::OpenDebts(const View& view, std::size_t limit) const {
  if (debts_ == nullptr || debts_->Oldest(view, 1).empty() ||
      !GUARD("committer.debts-once",
             std::ranges::find(rows_, debts_->stream(), &Record::stream) == rows_.end())) {
    return {};
  }
  return debts_->Oldest(view, limit);
}

absl::Status Batch::SealDebts(const View& view, const LockedState& state) {
  for (AuditDebts::Debt& debt : OpenDebts(view, kDebtsAtOnce)) {
    if (bytes_ >= limits_.bytes) {
      break;
    }
    RETURN_IF_ERROR(AppendRow(std::move(debt.removal), state));
    RETURN_IF_ERROR(AppendEntry(debt.entry, {}, state));
  }
  return absl::OkStatus();
}

absl::Status Batch::AppendEntry(const AuditDraft& draft, std::span<const Record> covers,
                                const LockedState& state) {
  const StreamTail& tail = TailOf(audit_stream_);
  RecordDraft entry;
  entry.stream = audit_stream_;
  entry.payload = SealAuditEntry(draft, Next(tail.position), InRound(StoreClockOf(state)),
                                 tail.last_payload.view(), covers, catalogue_);
  return AppendRow(std::move(entry), state);
}

absl::Status Batch::AppendRow(RecordDraft draft, const LockedState& state) {
  if (draft.payload.size() > kMaxRecordBytes || draft.key.size() > kMaxKeyBytes) {
    return absl::InvalidArgumentError(
        absl::StrFormat("a record of %d bytes is over the limit", draft.payload.size()));
  }
  bytes_ += RowCost(draft.key.size(), draft.payload.size());
  if (bytes_ > kMaxTransactionBytes) {
    return absl::ResourceExhaustedError("the records are over a transaction's limit");
  }
  StreamTail& tail = TailOf(draft.stream);
  Record row;
  row.stream = draft.stream;
  row.position = Next(tail.position);
  row.tx = tx_ = draft.begins_transaction ? Next(tx_) : tx_;
  row.key = std::move(draft.key);
  row.previous = draft.previous;
  row.flags = draft.flags;
  row.at = std::max(state.now, InRound(StoreClockOf(state)));
  row.payload = Payload(draft.payload);
  row.checksum = RowChecksum(row);
  row.digest = ChainDigest(tail.digest, row.checksum);
  tail.position = row.position;
  tail.digest = row.digest;
  tail.tx = row.tx;
  tail.at = row.at;
  if (draft.stream == audit_stream_) {
    tail.last_payload = row.payload;
  }
  rows_.push_back(std::move(row));
  return absl::OkStatus();
}

StreamTail& Batch::TailOf(StreamId stream) {
  const auto tail = std::ranges::find(tails_, stream, &StreamTail::stream);
  ENGINE_CHECK(tail != tails_.end());
  return *tail;
}

void Batch::Finish(CommandOutcome::Kind kind, const absl::Status& why) {
  for (Kept& kept : kept_) {
    const bool written = kind == CommandOutcome::Kind::kCommitted;
    const auto records = written ? std::span<const Record>(rows_).subspan(kept.first_row, kept.rows)
                                 : std::span<const Record>();
    kept.pending.command->Finish({.kind = kind,
                                  .why = why,
                                  .tx = written ? records.back().tx : Tx::kBeforeFirst,
                                  .records = records});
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

std::vector<PendingCommand> Batch::TakeBackHeld() {
  std::vector<PendingCommand> pending;
  pending.reserve(held_.size());
  for (Held& held : std::exchange(held_, {})) {
    pending.push_back(std::move(held.pending));
  }
  return pending;
}

}  // namespace engine::inline libhalo
