#include "api/feed/backlog.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <tuple>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

// Rows of one stream that are read at once.
constexpr std::size_t kReadRows = 512;
constexpr std::size_t kBacklogBytes = std::size_t{1} << 20;
// A record keeps its whole page in memory, so pages are as small as for this many streams.
constexpr std::size_t kPageDivisor = 8;

auto OrderOf(const engine::Record& record) {
  return std::make_tuple(record.tx, record.stream, record.position);
}

absl::Status CheckFollows(const engine::Record& row, const engine::StreamCursor& at) {
  if (row.position != engine::Next(at.position)) {
    return absl::OutOfRangeError("the stream was compacted meanwhile");
  }
  if (!GUARD("watch.row", row.checksum == engine::RowChecksum(row))) {
    return absl::DataLossError(absl::StrFormat("stream %d position %d is damaged",
                                               engine::Raw(row.stream), engine::Raw(row.position)));
  }
  return row.digest == engine::ChainDigest(at.digest, row)
             ? absl::OkStatus()
             : absl::FailedPreconditionError("the history has diverged");
}

// A cursor before the tail needs no look at its row, because the next row's digest must follow it.
absl::Status CheckWithin(const engine::StreamCursor& cursor, const engine::StreamTail& tail) {
  if (cursor.position < tail.floor.position) {
    return absl::OutOfRangeError("the history after the cursor was compacted");
  }
  const bool is_other = cursor.position == tail.position && cursor.digest != tail.digest;
  return cursor.position > tail.position || is_other
             ? absl::FailedPreconditionError("the cursor refers to a history that is gone")
             : absl::OkStatus();
}

// As many of the rows, which are in order, as are known to follow each other, within the bound.
void KeepFirst(std::vector<engine::Record>& rows, const std::vector<engine::Record>& last_ones) {
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    bytes += engine::RowCost(rows[i].key.size(), rows[i].payload.size());
    const bool ends_a_part = std::ranges::any_of(
        last_ones, [&](const engine::Record& last) { return OrderOf(last) == OrderOf(rows[i]); });
    if (bytes > kBacklogBytes || !GUARD("watch.merge", !ends_a_part)) {
      rows.erase(rows.begin() + static_cast<std::ptrdiff_t>(i) + 1, rows.end());
      return;
    }
  }
}

}  // namespace

Backlogs::Backlogs(engine::Journal& journal, std::size_t max_bytes)
    : journal_(journal),
      pages_({.read = std::bind_front(&engine::Journal::ReadStream, &journal),
              .max_bytes = max_bytes}) {}

// Up to `end`, which is of one cut with the ends of all other streams: what came later may belong
// behind rows that another stream was too early to show.
absl::StatusOr<std::vector<engine::Record>> Backlogs::ReadPart(engine::StreamCursor after,
                                                               engine::Position end,
                                                               std::uint64_t history,
                                                               engine::Deadline deadline) {
  std::vector<engine::Record> rows;
  engine::JournalPagePtr page;
  std::span<const engine::Record> rest;
  const auto has_more = [&] {
    return after.position < end || (!rest.empty() && GUARD("watch.cut", false));
  };
  for (std::size_t bytes = 0; has_more() && rows.size() < kReadRows && bytes <= kBacklogBytes;) {
    if (rest.empty()) {
      const engine::Position from = engine::Next(after.position);
      ASSIGN_OR_RETURN(page,
                       pages_.Read({after.stream, from, end, history, {}, kPageDivisor}, deadline));
      rest = page->From(from);
    }
    const absl::Status status = rest.empty()
                                    ? absl::OutOfRangeError("the stream was compacted meanwhile")
                                    : CheckFollows(rest.front(), after);
    if (!status.ok()) {
      page->is_used_up = true;  // The fault may be the page's, so it soon leaves the cache.
      return status;
    }
    const engine::Record& row = rows.emplace_back(rest.front());
    rest = rest.subspan(1);
    after = {row.stream, row.position, row.digest};
    bytes += engine::RowCost(row.key.size(), row.payload.size());
  }
  return rows;
}

absl::StatusOr<std::vector<engine::Record>> Backlogs::Read(const engine::Cursors& after,
                                                           std::uint64_t history,
                                                           engine::Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<engine::StreamTail> tails, journal_.Tails(deadline));
  std::vector<engine::Record> rows;
  std::vector<engine::Record> last_ones;  // Of the parts that are cut.
  for (const engine::StreamCursor& cursor : after) {
    const auto tail = std::ranges::find(tails, cursor.stream, &engine::StreamTail::stream);
    RETURN_IF_ERROR(CheckWithin(cursor, *tail));
    ASSIGN_OR_RETURN(auto part, ReadPart(cursor, tail->position, history, deadline));
    if (!part.empty() && part.back().position < tail->position) {
      last_ones.push_back(part.back());
    }
    std::ranges::move(part, std::back_inserter(rows));
  }
  if (after.size() > 1) {
    std::ranges::sort(rows, {}, OrderOf);
  }
  KeepFirst(rows, last_ones);
  return rows;
}

absl::StatusOr<std::vector<BacklogRow>> Backlogs::ReadRows(const engine::Cursors& after,
                                                           bool with_states, std::uint64_t history,
                                                           engine::Deadline deadline) {
  ASSIGN_OR_RETURN(std::vector<engine::Record> records, Read(after, history, deadline));
  std::vector<BacklogRow> rows;
  rows.reserve(records.size());
  std::size_t state_bytes = 0;
  for (auto record = records.begin(); record != records.end() && state_bytes <= kBacklogBytes;
       ++record) {
    engine::Payload before;
    if (with_states && (record->flags & engine::kTombstone) != 0 &&
        record->previous != engine::Position::kBeforeFirst) {
      const auto found = RecordAt(record->stream, record->previous, history, deadline);
      RETURN_IF_ERROR(absl::IsOutOfRange(found.status()) ? absl::OkStatus() : found.status());
      if (found.ok() && found->key == record->key) {
        before = found->payload;
        state_bytes += before.size();
      }
    }
    rows.push_back({std::move(*record), std::move(before)});
  }
  return rows;
}

absl::StatusOr<engine::Record> Backlogs::RecordAt(engine::StreamId stream,
                                                  engine::Position position, std::uint64_t history,
                                                  engine::Deadline deadline) {
  ASSIGN_OR_RETURN(const engine::JournalPagePtr page,
                   pages_.Read({stream, position, position, history}, deadline));
  const std::span<const engine::Record> rest = page->From(position);
  if (rest.empty() || rest.front().position != position) {
    return absl::OutOfRangeError("the stream was compacted meanwhile");
  }
  // The copy has a payload of its own, so that it does not keep the page in memory.
  engine::Record record = rest.front();
  record.payload = engine::Payload(std::string(record.payload.view()));
  return record;
}

absl::StatusOr<engine::StreamCursor> CursorBefore(engine::Journal& journal, engine::StreamId stream,
                                                  engine::Tx tx, engine::Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<engine::StreamTail> tails, journal.Tails(deadline));
  const auto tail = std::ranges::find(tails, stream, &engine::StreamTail::stream);
  engine::StreamCursor found{stream, {}, {}};
  std::uint64_t low = std::max<std::uint64_t>(engine::Raw(tail->floor.position), 1);
  std::uint64_t high = engine::Raw(tail->position);
  while (low <= high) {
    const engine::Position middle{low + (high - low) / 2};
    ASSIGN_OR_RETURN(const std::vector<engine::Record> rows,
                     journal.ReadStream(stream, middle, 1, deadline));
    if (rows.empty() || rows.front().position != middle) {
      return absl::OutOfRangeError("the stream was compacted meanwhile");
    }
    if (rows.front().tx < tx) {
      found = {stream, middle, rows.front().digest};
      low = engine::Raw(middle) + 1;
    } else {
      high = engine::Raw(middle) - 1;
    }
  }
  if (found.position < tail->floor.position) {
    return absl::OutOfRangeError("the history after the cursor was compacted");
  }
  return found;
}

}  // namespace api
