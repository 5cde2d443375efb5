// TransactionBuilder turns proposals into the rows of one database transaction.
//
// It gives each record its position, its transaction number (`tx`), its time, its checksum and its
// digest. It also adds what the engine writes beside a command's records. One write has these rows,
// in this order:
//
//   1. A lineage record, if the write is the first of the transaction and begins a branch.
//   2. The records of the proposal.
//   3. The removal and the audit entry of each open debt (engine/write/audit_debts.h), if the
//      proposal is audited or asks for that.
//   4. The proposal's own audit entry.
//
// While the audit is unavailable, a proposal that outlives it gets a new debt in place of 3 and 4.
// Each write begins with the next `tx`, although all writes commit together.
//
// The builder does not ask whether a write is allowed or conflicts with another. Batch
// (engine/write/batch.h) does that first.
//
// It is not thread-safe. It never blocks, and it talks to no store. All calls must pass the same
// `state`, which says where the journal ends before this transaction.

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "engine/write/audit_debts.h"
#include "engine/write/command.h"

namespace engine::inline libhalo {

class LineageWriter;

class TransactionBuilder {
 public:
  // The part of rows() that belongs to one write. It does not include a lineage record.
  struct RowRange {
    std::size_t first;
    std::size_t count;
  };

  // The transaction is full once its rows and answers cost `full_bytes`, by RowCost and AnswerCost.
  // If `debts` is null, no write can owe its audit entry. The builder must not outlive `catalogue`
  // or `debts`.
  TransactionBuilder(const Catalogue& catalogue, StreamId audit_stream, const AuditDebts* debts,
                     std::size_t full_bytes)
      : catalogue_(catalogue),
        audit_stream_(audit_stream),
        debts_(debts),
        full_bytes_(full_bytes) {}

  // Lets `lineage`, if it is not null, put its record before the rows of the first write.
  void SetLineage(LineageWriter* lineage) { lineage_ = lineage; }

  // Adds the rows for `proposal`, which `command` has made on `view`. If the command has a retry
  // key, it adds the command's answer too. `audit_health` says why the audit takes no entry.
  //
  // Returns the rows of the write, or nothing if the write must wait for a later transaction. It
  // must wait if it does not fit beside the earlier writes, if it detaches the store and is not the
  // first, or if it begins a branch while `view` lacks the newest lineage record.
  //
  // Fails with kInvalidArgument if a record is too large, or if the write would not even fit alone.
  // Fails with `audit_health` if the write needs the audit and cannot owe its entry, and with the
  // error of LineageWriter::Draft. A write that waits or fails leaves no row and no answer.
  //
  // REQUIRES: the proposal gives at least one row.
  absl::StatusOr<std::optional<RowRange>> Add(Command& command, Proposal proposal,
                                              const absl::Status& audit_health, const View& view,
                                              const LockedState& state);

  // Returns whether Add would put a lineage record before the rows of `proposal`.
  bool BeginsBranch(const Proposal& proposal, const View& view, const LockedState& state) const;

  // Makes ClockTime one microsecond later for the writes that follow.
  void AdvanceClock() { ++clock_offset_micros_; }

  // Returns the store's clock for the next write, which is the time of its audit entry.
  Timestamp ClockTime(const LockedState& state) const;
  // Returns the time that the next write's rows get. It is ClockTime, unless the journal has a
  // later time.
  Timestamp OrderTime(const LockedState& state) const;
  // Returns where the streams end, with the rows so far. The result is valid until the next Add.
  std::span<const StreamTail> Tails(const LockedState& state) const;
  // Returns the audit's element of Tails, or null if the store has no audit.
  const StreamTail* AuditTail(const LockedState& state) const;
  // Returns whether `view` has debts that the next write could seal.
  bool HasOpenDebts(const View& view) const { return !OpenDebts(view, 1).empty(); }
  // Returns whether the caller should end the transaction. Add itself refuses a write only at
  // kMaxTransactionBytes.
  bool IsFull() const { return bytes_ >= full_bytes_; }

  const std::vector<Record>& rows() const { return rows_; }
  const std::vector<KeptAnswer>& answers() const { return answers_; }
  // Returns how many writes have failed, or owe their entry, because the audit is unavailable.
  std::uint64_t audit_errors() const { return audit_errors_; }

 private:
  absl::Status BeginBranch(const Proposal& proposal, const View& view, const LockedState& state);
  absl::Status Seal(Proposal proposal, const absl::Status& audit_health, const View& view,
                    const LockedState& state);
  absl::Status Owe(Proposal proposal, const LockedState& state);
  std::vector<AuditDebts::Debt> OpenDebts(const View& view, std::size_t limit) const;
  absl::Status SealDebts(const View& view, const LockedState& state);
  absl::Status AppendEntry(const AuditDraft& draft, std::span<const Record> covers,
                           const LockedState& state);
  // Every row gets its place and its hashes here.
  absl::Status AppendRow(RecordDraft draft, const LockedState& state);
  absl::Status AppendAnswer(Command& command, std::size_t first_row);
  StreamTail& TailOf(StreamId stream);

  const Catalogue& catalogue_;
  const StreamId audit_stream_;
  const AuditDebts* const debts_;
  const std::size_t full_bytes_;
  LineageWriter* lineage_ = nullptr;
  int clock_offset_micros_ = 0;
  std::vector<StreamTail> tails_;  // These say where the streams end after `rows_`.
  std::vector<Record> rows_;
  std::vector<KeptAnswer> answers_;
  std::size_t bytes_ = 0;
  Tx tx_ = Tx::kBeforeFirst;  // The rows that are being added get this number.
  std::uint64_t audit_errors_ = 0;
};

}  // namespace engine::inline libhalo
