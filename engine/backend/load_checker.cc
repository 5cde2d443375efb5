#include "engine/backend/load_checker.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/backend/row_damage.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {

const LoadChecker::Passed& LoadChecker::Of(StreamId stream) const {
  static const Passed nothing;
  const auto found = streams_.find(stream);
  return found == streams_.end() ? nothing : found->second;
}

absl::Status LoadChecker::SetFloor(StreamId stream, const Floor& floor) {
  streams_[stream].check = StreamCheck(stream, floor);
  return next_ == nullptr ? absl::OkStatus() : next_->SetFloor(stream, floor);
}

absl::Status LoadChecker::AddRecords(std::span<const Record> records) {
  for (const Record& record : records) {
    RETURN_IF_ERROR(Check(record));
  }
  return next_ == nullptr ? absl::OkStatus() : next_->AddRecords(records);
}

absl::Status LoadChecker::AddRows(const SideTable& table, std::span<const SideRow> rows) {
  tables_[&table] += rows.size();
  return next_ == nullptr ? absl::OkStatus() : next_->AddRows(table, rows);
}

absl::Status LoadChecker::Check(const Record& record) {
  Passed& stream = streams_[record.stream];
  RETURN_IF_ERROR(stream.check.Take(record));
  if (record.position <= stream.check.floor().position) {
    compacted_ = std::max(compacted_, record.tx);
  }
  ++stream.rows;
  transactions_.resize(std::max(transactions_.size(), Raw(record.tx) + 1));
  transactions_[Raw(record.tx)] = true;
  const absl::Status inspected = Inspect(record);
  return inspected.ok() ? inspected : Damage(record, MessageOf(inspected));
}

std::size_t LoadChecker::CountTransactions() const {
  return static_cast<std::size_t>(std::count(transactions_.begin(), transactions_.end(), true));
}

absl::Status LoadChecker::CheckFloors() const {
  for (const auto& [id, stream] : streams_) {
    RETURN_IF_ERROR(stream.check.Finish());
  }
  return absl::OkStatus();
}

absl::Status LoadChecker::Finish() const {
  RETURN_IF_ERROR(CheckFloors());
  for (std::size_t tx = Raw(compacted_) + 1; tx < transactions_.size(); ++tx) {
    if (!transactions_[tx]) {
      return absl::DataLossError(absl::StrFormat("transaction %d is missing", tx));
    }
  }
  return absl::OkStatus();
}

// Equal digests imply equal records, and so an equal head of the audit.
absl::Status LoadChecker::VerifyCopy(const Catalogue& catalogue, Loader& target) const {
  LoadChecker stored(nullptr);
  RETURN_IF_ERROR(target.ReadJournal(stored));
  RETURN_IF_ERROR(stored.Finish());
  for (const StreamSpec& spec : catalogue) {
    const Passed& ours = Of(spec.id);
    const Passed& theirs = stored.Of(spec.id);
    const StreamCursor& our_end = ours.check.cursor();
    const StreamCursor& their_end = theirs.check.cursor();
    const bool is_same = ours.rows == theirs.rows && our_end.position == their_end.position &&
                         our_end.digest == their_end.digest;
    if (!GUARD("import.same-records", is_same)) {
      return absl::DataLossError(absl::StrFormat(
          "stream %s should have %d records and digest %016x, but has %d and %016x", spec.name,
          ours.rows, Raw(our_end.digest), theirs.rows, Raw(their_end.digest)));
    }
  }
  for (const auto& [table, rows] : tables_) {
    ASSIGN_OR_RETURN(const std::int64_t found, target.CountRows(*table));
    if (!GUARD("import.same-rows", std::cmp_greater_equal(found, rows))) {
      return absl::DataLossError(
          absl::StrFormat("table %s should have %d rows, but has %d", table->name, rows, found));
    }
  }
  return absl::OkStatus();
}

}  // namespace engine::inline libhalo
