#include "projections/stream_rows.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/backend/stream_name.h"
#include "engine/base/status_macros.h"

namespace projections {
namespace {

constexpr std::uint64_t kFirstPageRows = 16;
constexpr std::uint64_t kRowsAtOnce = 1000;
// Reading so many rows in vain is cheaper than another call of the store.
constexpr std::uint64_t kRowsSkipped = 64;

absl::StatusOr<bool> CheckAndTake(const engine::Journal& journal, const engine::Record& row,
                                  const RowTaker& take) {
  if (row.checksum != engine::RowChecksum(row)) {
    return absl::DataLossError(absl::StrFormat(
        "stream %s position %d is damaged",
        engine::NameInCatalogue(journal.catalogue(), row.stream), engine::Raw(row.position)));
  }
  return take(row);
}

// Returns at least one row.
absl::StatusOr<std::vector<engine::Record>> ReadPageOfRows(engine::Journal& journal,
                                                           engine::StreamId stream,
                                                           engine::Position from,
                                                           std::uint64_t count,
                                                           engine::Deadline deadline) {
  if (deadline.HasPassed()) {
    return absl::DeadlineExceededError("the history is too long for one request");
  }
  auto rows = journal.ReadStream(stream, from, static_cast<int>(count), deadline);
  if (rows.ok() && rows->empty()) {
    return absl::UnavailableError("the store ends before the view that it gave");
  }
  return rows;
}

}  // namespace

absl::StatusOr<engine::Record> ReadRowAt(engine::Journal& journal, engine::StreamId stream,
                                         engine::Position position, engine::Deadline deadline) {
  ASSIGN_OR_RETURN(auto rows, journal.ReadStream(stream, position, 1, deadline));
  if (rows.empty() || rows.front().position != position) {
    return absl::OutOfRangeError("the stream was compacted meanwhile");
  }
  return std::move(rows.front());
}

absl::Status ReadRowsAfter(engine::Journal& journal, engine::StreamId stream,
                           engine::Position after, engine::Position last, engine::Deadline deadline,
                           const RowTaker& take) {
  // Most callers stop after a few rows, so the pages grow.
  for (std::uint64_t page = kFirstPageRows; after < last; page = std::min(2 * page, kRowsAtOnce)) {
    const std::uint64_t count = std::min(page, engine::Raw(last) - engine::Raw(after));
    ASSIGN_OR_RETURN(const auto rows,
                     ReadPageOfRows(journal, stream, engine::Next(after), count, deadline));
    for (const engine::Record& row : rows) {
      if (row.position != engine::Next(after)) {
        return absl::OutOfRangeError("compaction has removed some of the changes");
      }
      after = row.position;
      if (const absl::StatusOr<bool> goes_on = CheckAndTake(journal, row, take);
          !goes_on.value_or(false)) {
        return goes_on.status();
      }
    }
  }
  return absl::OkStatus();
}

// The search goes back in growing steps, because the row is mostly a recent one.
absl::StatusOr<std::optional<engine::Record>> FindLastRow(
    engine::Journal& journal, engine::StreamId stream, engine::Position last,
    const std::function<engine::Deadline()>& deadline,
    const std::function<bool(const engine::Record&)>& holds) {
  std::optional<engine::Record> found;
  std::uint64_t low = 0;
  std::uint64_t high = Raw(last) + 1;
  for (std::uint64_t step = 1; low + 1 < high; step = 2 * std::min(step, high)) {
    const std::uint64_t probe = high - std::min(step, (high - low) / 2);
    ASSIGN_OR_RETURN(auto rows, journal.ReadStream(stream, engine::Position{probe}, 1, deadline()));
    if (!rows.empty() && Raw(rows[0].position) < high && holds(rows[0])) {
      low = Raw(rows[0].position);
      found = std::move(rows[0]);
    } else {
      high = probe;
    }
  }
  return found;
}

absl::Status ReadRowsAt(engine::Journal& journal, engine::StreamId stream,
                        std::vector<engine::Position> positions, engine::Deadline deadline,
                        const RowTaker& take) {
  std::ranges::sort(positions);
  for (auto next = positions.begin(); next != positions.end();) {
    const std::uint64_t first = engine::Raw(*next);
    std::uint64_t last = first;
    for (auto near = next; near != positions.end() && engine::Raw(*near) <= last + kRowsSkipped &&
                           engine::Raw(*near) < first + kRowsAtOnce;
         ++near) {
      last = engine::Raw(*near);
    }
    ASSIGN_OR_RETURN(const auto rows,
                     ReadPageOfRows(journal, stream, *next, last - first + 1, deadline));
    for (const engine::Record& row : rows) {
      const bool is_wanted = std::binary_search(next, positions.end(), row.position);
      const absl::StatusOr<bool> goes_on = is_wanted ? CheckAndTake(journal, row, take) : true;
      if (!goes_on.value_or(false)) {
        return goes_on.status();
      }
    }
    next = std::upper_bound(next, positions.end(), rows.back().position);
  }
  return absl::OkStatus();
}

}  // namespace projections
