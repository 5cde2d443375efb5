#include "engine/postgres/journal/scan.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/sql/rows.h"

namespace engine::postgres::inline libhalo {
namespace {

// A slice is smaller than a socket's buffer, so Postgres goes on sending while the sink works.
constexpr std::size_t kSliceRows = 512;
constexpr std::size_t kSliceBytes = std::size_t{64} << 10;
constexpr std::size_t kRangesPerCopy = 10'000;

// Of a binary copy: signature (11 bytes), flags, length of the header's extension.
constexpr std::size_t kHeaderBytes = kCopySignature.size() + 8;
constexpr std::int16_t kColumns = kNewsColumns - kPosition;

// COPY takes no parameters; what is put into the text are numbers of ours.
std::string CopySql(const Statements& statements, const CopyRange& range) {
  std::string until = range.through ? absl::StrFormat(" and tx <= %d", Raw(*range.through)) : "";
  until += range.last ? absl::StrFormat(" and position <= %d", Raw(*range.last)) : "";
  return absl::StrFormat(
      "copy (select position, tx, key, previous, flags, at, checksum, digest, record from %s j"
      " where stream_id = %d and position > %d%s order by position) to stdout (format binary)",
      statements.readable, Raw(range.after.stream), Raw(range.after.position), until);
}

// The nested loop keeps the order of the ranges, and the reader checks that.
std::string CopyRangesSql(const Statements& statements, StreamId stream,
                          std::span<const PositionRange> ranges) {
  std::string firsts;
  std::string lasts;
  for (const PositionRange& range : ranges) {
    absl::StrAppendFormat(&firsts, ",%d", Raw(range.first));
    absl::StrAppendFormat(&lasts, ",%d", Raw(range.last));
  }
  return absl::StrFormat(
      "copy (select j.* from rows from (pg_catalog.unnest('{%s}'::int8[]),"
      " pg_catalog.unnest('{%s}'::int8[])) r(low, high),"
      " lateral (select position, tx, key, previous, flags, at, checksum, digest, record from %s"
      "  k where stream_id = %d and position between r.low and r.high order by position offset 0) "
      "j)"
      " to stdout (format binary)",
      firsts.substr(1), lasts.substr(1), statements.readable, Raw(stream));
}

// Gathers rows into slices.
class Slicer {
 public:
  explicit Slicer(const RowSink& sink) : sink_(sink) { rows_.reserve(kSliceRows); }

  absl::Status Add(Record row) {
    bytes_ += row.payload.size();
    rows_.push_back(std::move(row));
    return GUARD("postgres.scan-window", rows_.size() < kSliceRows && bytes_ < kSliceBytes)
               ? absl::OkStatus()
               : Flush();
  }
  absl::Status Flush() {
    if (rows_.empty()) {
      return absl::OkStatus();
    }
    const absl::Status status = sink_(rows_);
    rows_.clear();
    bytes_ = 0;
    return status;
  }

 private:
  const RowSink& sink_;
  std::vector<Record> rows_;
  std::size_t bytes_ = 0;
};

absl::Status Damaged(StreamId stream) {
  return absl::DataLossError(
      absl::StrFormat("stream %d: the database's copy has another format", Raw(stream)));
}

// The first message has the header in front of the first row; the last one is the trailer.
absl::Status CopyStream(Connection& connection, StreamId stream, Slicer& slicer,
                        Deadline deadline) {
  bool first = true;
  for (;;) {
    ASSIGN_OR_RETURN(std::string_view bytes, connection.NextCopyRow(deadline));
    if (bytes.empty()) {
      return slicer.Flush();
    }
    if (std::exchange(first, false)) {
      if (!bytes.starts_with(kCopySignature) || bytes.size() < kHeaderBytes) {
        return Damaged(stream);
      }
      bytes.remove_prefix(kHeaderBytes);
      if (bytes.empty()) {
        continue;
      }
    }
    if (bytes.size() < 2) {
      return Damaged(stream);
    }
    const std::int16_t columns = WireInt16(bytes.data());
    if (columns == kCopyTrailer) {
      continue;
    }
    if (columns != kColumns) {
      return Damaged(stream);
    }
    ASSIGN_OR_RETURN(Record row, CopiedRow(stream, bytes.substr(2)));
    RETURN_IF_ERROR(slicer.Add(std::move(row)));
  }
}

// A function would collect all of a copy's rows before it returned the first.
absl::Status ReadInPages(Connection& connection, const Statements& statements, CopyRange range,
                         const RowSink& sink, Deadline deadline) {
  const auto is_beyond = [&range](const Record& row) {
    return row.tx > range.through.value_or(row.tx) ||
           row.position > range.last.value_or(row.position);
  };
  while (true) {
    const Params page = NewsParams({range.after}, kSliceRows, kNewsPageBytes);
    const RunOutcome read = connection.Run({{statements.rows, page}}, deadline);
    RETURN_IF_ERROR(read.status);
    std::vector<Record> rows = NewsRows(read.results[0]);
    std::erase_if(rows, is_beyond);
    if (rows.empty()) {
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(sink(rows));
    range.after.position = rows.back().position;
  }
}

}  // namespace

absl::StatusOr<AllTails> BeginScan(Connection& connection, const Statements& statements,
                                   const Catalogue& catalogue, Deadline deadline) {
  // A reader may take its time, for example in front of a pager.
  const Statement no_idle_limit{
      "",
      "select pg_catalog.set_config('idle_in_transaction_session_timeout', '0', true),"
      " pg_catalog.set_config('tcp_user_timeout', '0', true)"};
  // Unlike a query, this takes no snapshot.
  const Statement lock_limit{"", "set local lock_timeout = " + LimitsFor(deadline).LockText()};
  const RunOutcome begun = connection.Run({{statements.scan_begin, {}},
                                           {lock_limit, {}},
                                           {statements.scan_lock, {}},
                                           statements.Pins(deadline),
                                           {no_idle_limit, {}},
                                           {statements.tails, TailsParams(catalogue)}},
                                          deadline);
  RETURN_IF_ERROR(begun.status);
  return TailsOf(catalogue, begun.results.back());
}

absl::Status CopyRows(Connection& connection, const Statements& statements, const CopyRange& range,
                      const RowSink& sink, Deadline deadline) {
  if (statements.access == Access::kGranted) {
    return ReadInPages(connection, statements, range, sink, deadline);
  }
  RETURN_IF_ERROR(connection.StartCopy(CopySql(statements, range), deadline));
  Slicer slicer(sink);
  return CopyStream(connection, range.after.stream, slicer, deadline);
}

absl::Status ScanOn(Connection& connection, const Statements& statements,
                    const Catalogue& catalogue, const ScanOptions& options, const RowSink& sink,
                    Deadline deadline) {
  ASSIGN_OR_RETURN(const AllTails ends, BeginScan(connection, statements, catalogue, deadline));
  if (options.on_tails) {
    RETURN_IF_ERROR(options.on_tails(ends.tails));
  }
  for (StreamCursor cursor : options.after) {
    const bool can_skip = statements.access != Access::kGranted;
    for (auto rest = options.NeededOf(cursor.stream); can_skip && !rest.empty();) {
      const auto ranges = rest.first(std::min(rest.size(), kRangesPerCopy));
      rest = rest.subspan(ranges.size());
      RETURN_IF_ERROR(
          connection.StartCopy(CopyRangesSql(statements, cursor.stream, ranges), deadline));
      Slicer slicer(sink);
      RETURN_IF_ERROR(CopyStream(connection, cursor.stream, slicer, deadline));
      cursor.position = ranges.back().last;
    }
    RETURN_IF_ERROR(CopyRows(connection, statements, {cursor, options.through}, sink, deadline));
  }
  return connection.Run({{statements.commit, {}}}, deadline).status;
}

}  // namespace engine::postgres::inline libhalo
