#include "engine/postgres/admin/journal_copy.h"

#include "engine/base/status_macros.h"
#include "engine/postgres/admin/long_transaction.h"

namespace engine::postgres::inline libhalo {
namespace {

// An error shows only at the end of a COPY, so a long load has many.
constexpr std::size_t kRowsOfJournalCopy = 100'000;
constexpr std::int16_t kJournalColumns = 10;
constexpr char kJournalCopySql[] =
    "copy halo_journal (stream_id, position, tx, key, previous, flags, at, checksum, digest,"
    " record) from stdin (format binary)";

void AddJournalRow(const Record& row, CopyInput& input) {
  input.BeginRow(kJournalColumns);
  input.AddInt32(Signed(row.stream));
  input.AddInt64(Signed(Raw(row.position)));
  input.AddInt64(Signed(Raw(row.tx)));
  row.key.empty() ? input.AddNull() : input.AddBytes(row.key);
  row.previous == Position::kBeforeFirst ? input.AddNull()
                                         : input.AddInt64(Signed(Raw(row.previous)));
  input.AddInt16(static_cast<std::int16_t>(row.flags));
  input.AddTimestamp(row.at);
  input.AddInt64(Signed(row.checksum));
  input.AddInt64(Signed(Raw(row.digest)));
  input.AddBytes(row.payload.view());
}

}  // namespace

absl::Status JournalCopy::Add(std::span<const Record> records) {
  const Deadline deadline = Deadline::After(kLongStatementTime);
  if (!input_) {
    RETURN_IF_ERROR(connection_.StartCopy(kJournalCopySql, deadline));
    input_.emplace();
    rows_ = 0;
  }
  for (const Record& record : records) {
    AddJournalRow(record, *input_);
  }
  rows_ += records.size();
  RETURN_IF_ERROR(connection_.PutCopyData(input_->Take(), deadline));
  return rows_ < kRowsOfJournalCopy ? absl::OkStatus() : Finish();
}

absl::Status JournalCopy::Finish() {
  std::optional<CopyInput> input = std::exchange(input_, std::nullopt);
  if (!input) {
    return absl::OkStatus();
  }
  const Deadline deadline = Deadline::After(kLongStatementTime);
  input->End();
  RETURN_IF_ERROR(connection_.PutCopyData(input->Take(), deadline));
  return connection_.EndCopy(deadline);
}

}  // namespace engine::postgres::inline libhalo
