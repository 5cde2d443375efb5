#include "engine/backend/reader.h"

#include <algorithm>
#include <utility>

#include "engine/backend/gaps.h"
#include "engine/backend/row_damage.h"
#include "engine/backend/stream_check.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

constexpr char kHistoryChangedMark[] = "halo/history-changed";
constexpr std::uint64_t kMostNeighbours = 1000;
// Reading so many rows in vain is cheaper than another call of the store.
constexpr std::uint64_t kRowsBetweenNeighbours = 64;
constexpr std::uint64_t kSearchStepGrowth = 8;

// Fails unless `rows`, which were read from `position` on, begin there or after a gap of
// compaction. `floor` is the highest known one, which spares most gaps a question to the store.
absl::Status CheckBeginsFrom(Journal& journal, StreamId stream, Position position,
                             std::span<const Record> rows, Floor& floor, Deadline deadline) {
  if (rows.empty() || rows.front().position > std::max(position, floor.position)) {
    ASSIGN_OR_RETURN(floor, ExplainGap(journal, stream, position, rows, deadline));
  }
  return absl::OkStatus();
}

absl::StatusOr<Record> ReadFirstRow(Journal& journal, StreamId stream, Position from, Floor& floor,
                                    Deadline deadline) {
  ASSIGN_OR_RETURN(std::vector<Record> rows, journal.ReadStream(stream, from, 1, deadline));
  RETURN_IF_ERROR(CheckBeginsFrom(journal, stream, from, rows, floor, deadline));
  RETURN_IF_ERROR(VerifyChecksum(rows.front()));
  return std::move(rows.front());
}

// Returns how many rows one call reads from the first of the ascending positions on.
int CountWithNeighbours(std::span<const Position> positions) {
  const std::uint64_t first = Raw(positions.front());
  std::uint64_t last = first;
  for (const Position near : positions) {
    if (Raw(near) > last + kRowsBetweenNeighbours || Raw(near) >= first + kMostNeighbours) {
      break;
    }
    last = Raw(near);
  }
  return static_cast<int>(last - first + 1);
}

}  // namespace

bool IsHistoryChanged(const absl::Status& status) {
  return status.GetPayload(kHistoryChangedMark).has_value();
}

absl::Status MarkedAsHistoryChanged(const std::string& message) {
  absl::Status status = absl::AbortedError(message);
  status.SetPayload(kHistoryChangedMark, absl::Cord());
  return status;
}

absl::StatusOr<Record> ReadRowAt(Journal& journal, StreamId stream, Position position,
                                 Deadline deadline) {
  ASSIGN_OR_RETURN(Record row, ReadRowFrom(journal, stream, position, deadline));
  if (row.position != position) {
    return CompactedRowError(stream, position);
  }
  return row;
}

absl::StatusOr<Record> ReadRowFrom(Journal& journal, StreamId stream, Position position,
                                   Deadline deadline) {
  Floor floor;
  return ReadFirstRow(journal, stream, std::max(position, Position{1}), floor, deadline);
}

absl::StatusOr<std::vector<Record>> ReadRowsFrom(Journal& journal, StreamId stream, Position from,
                                                 int limit, Deadline deadline) {
  from = std::max(from, Position{1});
  ASSIGN_OR_RETURN(std::vector<Record> rows, journal.ReadStream(stream, from, limit, deadline));
  StreamCheck check(StreamCursor{stream});
  Floor floor;
  std::span<const Record> rest = rows;
  do {
    RETURN_IF_ERROR(CheckBeginsFrom(journal, stream, from, rest, floor, deadline));
    const Record& row = rest.front();
    RETURN_IF_ERROR(row.position == Next(check.cursor().position) ? check.Take(row)
                                                                  : check.TakeAfterGap(row));
    from = Next(row.position);
    rest = rest.subspan(1);
  } while (!rest.empty());
  return rows;
}

absl::Status ReadRowsAt(Journal& journal, StreamId stream, std::vector<Position> positions,
                        Deadline deadline, RowTaker take) {
  std::ranges::sort(positions);
  positions.erase(std::ranges::unique(positions).begin(), positions.end());
  std::erase(positions, Position::kBeforeFirst);
  std::vector<Record> page;
  Floor floor;
  for (std::span<const Position> wanted = positions; !wanted.empty(); wanted = wanted.subspan(1)) {
    const Position position = wanted.front();
    if (page.empty() || page.back().position < position) {
      ASSIGN_OR_RETURN(
          page, ReadUpToDamage(journal, stream, position, CountWithNeighbours(wanted), deadline));
    }
    const auto row = std::ranges::lower_bound(page, position, {}, &Record::position);
    RETURN_IF_ERROR(CheckBeginsFrom(journal, stream, position, {row, page.end()}, floor, deadline));
    if (row->position != position) {
      continue;
    }
    RETURN_IF_ERROR(VerifyChecksum(*row));
    if (const absl::StatusOr<bool> goes_on = take(*row); !goes_on.value_or(false)) {
      return goes_on.status();
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> HasCursor(Journal& journal, const StreamCursor& cursor, Deadline deadline) {
  if (cursor.position == Position::kBeforeFirst) {
    return cursor.digest == Digest::kEmpty;
  }
  const absl::StatusOr<Record> row = ReadRowFrom(journal, cursor.stream, cursor.position, deadline);
  if (IsHistoryChanged(row.status())) {
    return false;
  }
  RETURN_IF_ERROR(row.status());
  if (row->position > Next(cursor.position)) {
    return CompactedRowError(cursor.stream, cursor.position);
  }
  // The next row's digest vouches for a row that compaction has removed.
  return row->digest ==
         (row->position == cursor.position ? cursor.digest : ChainDigest(cursor.digest, *row));
}

// The search goes back in growing steps before it halves, because the row is mostly a recent one.
absl::StatusOr<std::optional<Record>> FindLastRow(Journal& journal, StreamId stream,
                                                  PositionRange range, Deadline deadline,
                                                  absl::FunctionRef<bool(const Record&)> accepts) {
  std::optional<Record> found;
  Floor floor;
  absl::Status damage;  // Of the row from `high` on, which counts as refused for the moment.
  std::uint64_t low = std::max<std::uint64_t>(Raw(range.first), 1) - 1;
  std::uint64_t high = Raw(range.last) + 1;
  for (std::uint64_t step = 1; low + 1 < high; step = kSearchStepGrowth * std::min(step, high)) {
    const Position probe{high - std::min(step, (high - low) / 2)};
    absl::StatusOr<Record> row = ReadFirstRow(journal, stream, probe, floor, deadline);
    RETURN_IF_ERROR(absl::IsDataLoss(row.status()) ? absl::OkStatus() : row.status());
    if (row.ok() && Raw(row->position) < high && accepts(*row)) {
      low = Raw(row->position);
      found = *std::move(row);
    } else {
      high = Raw(probe);
      damage = row.status();
    }
  }
  if (damage.ok()) {
    return found;
  }
  // The damaged row decides nothing if the one after it is accepted.
  const Position next = Next(DamagedPositionOf(damage).value_or(range.last));
  if (next <= range.last) {
    const absl::StatusOr<Record> row = ReadFirstRow(journal, stream, next, floor, deadline);
    if (row.ok() && row->position <= range.last && accepts(*row)) {
      return FindLastRow(journal, stream, {row->position, range.last}, deadline, accepts);
    }
  }
  return damage;
}

absl::StatusOr<std::vector<Record>> ReadKeyRows(Journal& journal, StreamId stream, Position newest,
                                                int limit, Deadline deadline) {
  ASSIGN_OR_RETURN(std::vector<Record> rows,
                   journal.ReadKeyHistory(stream, newest, limit, deadline));
  if (rows.empty()) {
    // If the row is there after all, the store has changed between the two reads.
    RETURN_IF_ERROR(ReadRowAt(journal, stream, newest, deadline).status());
    return OtherHistoryError(stream, newest);
  }
  for (const Record& row : rows) {
    RETURN_IF_ERROR(VerifyChecksum(row));
  }
  return rows;
}

absl::StatusOr<std::vector<Record>> ReadUncheckedRows(Journal& journal, StreamId stream,
                                                      Position from, int limit, Deadline deadline) {
  return journal.ReadStream(stream, from, limit, deadline);
}

}  // namespace engine::inline libhalo
