#include "engine/sqlite/stream_reader.h"

#include <algorithm>

#include "engine/backend/row_damage.h"
#include "engine/backend/stream_check.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/sqlite/journal_tables.h"
#include "engine/sqlite/schema.h"

namespace engine::sqlite::inline libhalo {

absl::Status StreamReader::Read(std::vector<Record>& rows, std::size_t limit) {
  constexpr std::size_t kBatchBytes = std::size_t{1} << 20;
  std::size_t bytes = 0;
  bool is_full = false;
  const char* flaw = "the row is missing";
  Position expected = Next(after);
  const auto add = [&](ResultRow& row) {
    Record record{tail.stream,
                  row.Number<Position>(0),
                  row.Number<Tx>(1),
                  std::string(row.Bytes(2)),
                  row.Number<Position>(3),
                  row.Number<std::uint16_t>(4),
                  Timestamp{row.Number(5)},
                  row.Number<std::uint64_t>(6),
                  row.Number<Digest>(7),
                  Payload(row.Bytes(8))};
    const bool skips_compacted = record.position > after && record.position <= tail.floor.position;
    row.stop = true;
    if (!GUARD("sqlite.gap", record.position == expected || skips_compacted)) {
      expected = std::max(expected, tail.floor.position);
      return;
    }
    if (checks_sums && !GUARD("sqlite.row-checksum", record.checksum == RowChecksum(record))) {
      flaw = "the checksum does not match the row";
      expected = record.position;
      return;
    }
    after = record.position;
    expected = Next(after);
    bytes += record.payload.size();
    rows.push_back(std::move(record));
    is_full = !GUARD("sqlite.scan-window", --limit > 0 && bytes < kBatchBytes);
    row.stop = is_full || IsDone();
  };
  absl::Status status = connection.Run(
      "select position, tx, key, previous, flags, at, checksum, digest, record from halo_journal "
      "where stream_id = ? and position > ? order by position",
      {Signed(tail.stream), Signed(after)}, add);
  if (status.ok() && !is_full && !IsDone()) {
    status = absl::DataLossError(connection.path() + ": " + flaw);
  }
  if (!absl::IsDataLoss(status)) {
    return status;
  }
  return DamageAt(tail.stream, expected, MessageOf(status));
}

absl::StatusOr<std::uint64_t> VerifyStore(Connection& connection) {
  ASSIGN_OR_RETURN(const Catalogue catalogue, ReadCatalogue(connection));
  ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, ReadTails(connection, catalogue));
  std::uint64_t fingerprint = 0;
  for (const StreamTail& tail : tails) {
    StreamCheck check(tail.stream, tail.floor);
    for (StreamReader reader{.connection = connection, .tail = tail, .checks_sums = false};
         !reader.IsDone();) {
      std::vector<Record> rows;
      RETURN_IF_ERROR(reader.Read(rows));
      for (const Record& row : rows) {
        RETURN_IF_ERROR(check.Take(row));
        fingerprint += FingerprintOf(row);
      }
    }
    RETURN_IF_ERROR(check.Finish());
  }
  RETURN_IF_ERROR(CheckPages(connection));
  return fingerprint;
}

}  // namespace engine::sqlite::inline libhalo
