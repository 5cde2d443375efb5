#include "engine/write/transaction_builder.h"

#include <algorithm>
#include <string>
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

Timestamp StoreClockOf(const LockedState& state) {
  return GUARD("committer.clock", !state.clock.has_value()) ? state.now : *state.clock;
}

}  // namespace

absl::StatusOr<std::optional<TransactionBuilder::RowRange>> TransactionBuilder::Add(
    Command& command, Proposal proposal, const absl::Status& audit_health, const View& view,
    const LockedState& state) {
  const bool is_first = rows_.empty();
  const bool begins_branch = BeginsBranch(proposal, view, state);
  if (begins_branch ? lineage_->IsBehind(view, state) : !is_first && proposal.handling.detaches) {
    return std::nullopt;
  }
  if (is_first) {
    tails_ = state.tails;
  }
  tx_ = Next(GUARD("committer.own-number", is_first) ? state.last_tx : rows_.back().tx);
  const std::size_t rows_before = rows_.size();
  const std::size_t bytes_before = bytes_;
  absl::Status status = begins_branch ? BeginBranch(proposal, view, state) : absl::OkStatus();
  const std::size_t first_row = rows_.size();
  if (status.ok()) {
    status = Seal(std::move(proposal), audit_health, view, state);
  }
  if (status.ok() && command.retry_key() != nullptr) {
    status = AppendAnswer(command, first_row);
  }
  if (status.ok()) {
    return RowRange{.first = first_row, .count = rows_.size() - first_row};
  }
  rows_.resize(rows_before);
  bytes_ = bytes_before;
  tails_ = TailsAfter(catalogue_, state.tails, rows_);
  const bool is_too_large = absl::IsResourceExhausted(status) && ReasonOf(status) == Reason::kNone;
  if (!is_too_large) {
    return status;
  }
  if (!is_first) {
    return std::nullopt;  // It may still fit into a transaction of its own.
  }
  // It will never fit, so its sender must not think that waiting helps.
  return absl::InvalidArgumentError(std::string(status.message()));
}

bool TransactionBuilder::BeginsBranch(const Proposal& proposal, const View& view,
                                      const LockedState& state) const {
  return rows_.empty() && lineage_ != nullptr && lineage_->IsDue(proposal, view, state);
}

Timestamp TransactionBuilder::ClockTime(const LockedState& state) const {
  return {StoreClockOf(state).micros + clock_offset_micros_};
}

// Order time stands still while the clock is behind, because `as_of` recognises such rows by that.
Timestamp TransactionBuilder::OrderTime(const LockedState& state) const {
  return std::max(state.now, ClockTime(state));
}

std::span<const StreamTail> TransactionBuilder::Tails(const LockedState& state) const {
  return rows_.empty() ? state.tails : tails_;
}

const StreamTail* TransactionBuilder::AuditTail(const LockedState& state) const {
  const std::span<const StreamTail> tails = Tails(state);
  const auto audit = std::ranges::find(tails, audit_stream_, &StreamTail::stream);
  return audit == tails.end() ? nullptr : &*audit;
}

absl::Status TransactionBuilder::BeginBranch(const Proposal& proposal, const View& view,
                                             const LockedState& state) {
  ASSIGN_OR_RETURN(RecordDraft record, lineage_->Draft(proposal, view, state));
  return AppendRow(std::move(record), state);
}

absl::Status TransactionBuilder::Seal(Proposal proposal, const absl::Status& audit_health,
                                      const View& view, const LockedState& state) {
  const bool is_audited = GUARD_AGAINST("committer.audit", proposal.audit.has_value());
  if ((is_audited || proposal.handling.seals_debts) && !audit_health.ok()) {
    audit_errors_ += is_audited ? 1 : 0;
    // An audit that is only being replayed after a failover is worth waiting for.
    const bool may_owe = is_audited && debts_ != nullptr &&
                         ReasonOf(audit_health) == Reason::kAuditUnavailable &&
                         GUARD("committer.outlives-audit", proposal.handling.outlives_audit);
    return may_owe ? Owe(std::move(proposal), state) : audit_health;
  }
  const std::size_t first_row = rows_.size();
  for (RecordDraft& draft : proposal.records) {
    RETURN_IF_ERROR(AppendRow(std::move(draft), state));
  }
  if (proposal.handling.seals_debts || is_audited) {
    RETURN_IF_ERROR(SealDebts(view, state));
  }
  const auto covers = std::span<const Record>(rows_).subspan(first_row, proposal.records.size());
  return is_audited ? AppendEntry(*proposal.audit, covers, state) : absl::OkStatus();
}

absl::Status TransactionBuilder::Owe(Proposal proposal, const LockedState& state) {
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

// The view does not show what this transaction has sealed, so only one write gets the debts.
std::vector<AuditDebts::Debt> TransactionBuilder::OpenDebts(const View& view,
                                                            std::size_t limit) const {
  if (debts_ == nullptr || debts_->Oldest(view, 1).empty() ||
      !GUARD("committer.debts-once",
             std::ranges::find(rows_, debts_->stream(), &Record::stream) == rows_.end())) {
    return {};
  }
  return debts_->Oldest(view, limit);
}

absl::Status TransactionBuilder::SealDebts(const View& view, const LockedState& state) {
  for (AuditDebts::Debt& debt : OpenDebts(view, kDebtsAtOnce)) {
    if (IsFull()) {
      break;
    }
    RETURN_IF_ERROR(AppendRow(std::move(debt.removal), state));
    RETURN_IF_ERROR(AppendEntry(debt.entry, {}, state));
  }
  return absl::OkStatus();
}

absl::Status TransactionBuilder::AppendEntry(const AuditDraft& draft,
                                             std::span<const Record> covers,
                                             const LockedState& state) {
  const StreamTail& tail = TailOf(audit_stream_);
  RecordDraft entry;
  entry.stream = audit_stream_;
  entry.payload = SealAuditEntry(draft, Next(tail.position), ClockTime(state),
                                 tail.last_payload.view(), covers, catalogue_);
  return AppendRow(std::move(entry), state);
}

absl::Status TransactionBuilder::AppendRow(RecordDraft draft, const LockedState& state) {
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
  row.at = OrderTime(state);
  row.payload = Payload(draft.payload);
  row.checksum = RowChecksum(row);
  row.digest = ChainDigest(tail.digest, row);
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

absl::Status TransactionBuilder::AppendAnswer(Command& command, std::size_t first_row) {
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

StreamTail& TransactionBuilder::TailOf(StreamId stream) {
  const auto tail = std::ranges::find(tails_, stream, &StreamTail::stream);
  ENGINE_CHECK(tail != tails_.end());
  return *tail;
}

}  // namespace engine::inline libhalo
