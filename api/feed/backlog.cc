#include "api/feed/backlog.h"

#include <algorithm>
#include <optional>

#include "engine/base/status_macros.h"

namespace api {
namespace {

// One read returns at most so many rows for each of its streams.
constexpr std::size_t kReadRows = 512;
constexpr std::size_t kBacklogBytes = std::size_t{1} << 20;
// A record keeps its whole page in memory, so pages are as small as for this many streams.
constexpr std::size_t kPageDivisor = 8;

// The fault may be the page's, so it soon leaves the cache.
void MarkUsedUp(const engine::JournalPagePtr& page) {
  if (page != nullptr) {
    page->is_used_up = true;
  }
}

}  // namespace

// The cache holds unchecked rows, because each walk checks those that it takes.
Backlogs::Backlogs(engine::Journal& journal, std::size_t max_bytes)
    : journal_(journal),
      pages_({.read = std::bind_front(engine::ReadUncheckedRows, std::ref(journal)),
              .max_bytes = max_bytes}) {}

engine::StreamWalk Backlogs::WalkPages(engine::WalkOptions options, std::uint64_t history,
                                       std::size_t divisor, engine::JournalPagePtr& page) {
  options.pages =
      [this, stream = options.stream, end = options.last.position, history, divisor, &page](
          engine::Position from,
          engine::Deadline deadline) -> absl::StatusOr<std::span<const engine::Record>> {
    ASSIGN_OR_RETURN(page, pages_.Read({stream, from, end, history, {}, divisor}, deadline));
    return page->From(from);
  };
  return {journal_, std::move(options)};
}

// The walks end at one cut: what came later may belong behind rows that another stream was too
// early to show.
absl::StatusOr<std::vector<engine::Record>> Backlogs::Read(const engine::Cursors& after,
                                                           std::uint64_t history,
                                                           engine::Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<engine::StreamTail> tails, journal_.Tails(deadline));
  std::vector<engine::JournalPagePtr> pages(after.size());
  std::vector<engine::StreamWalk> walks;
  walks.reserve(after.size());
  for (const engine::StreamCursor& cursor : after) {
    const auto tail = std::ranges::find(tails, cursor.stream, &engine::StreamTail::stream);
    if (cursor.position < tail->floor.position) {
      return absl::OutOfRangeError("the history after the cursor was compacted");
    }
    walks.push_back(WalkPages({.stream = cursor.stream,
                               .after = {cursor.position, cursor.digest},
                               .last = {tail->position, tail->digest}},
                              history, kPageDivisor, pages[walks.size()]));
  }
  std::vector<engine::Record> rows;
  std::size_t bytes = 0;
  const absl::Status status =
      engine::MergeWalks(walks, deadline, [&](const engine::Record& row) -> absl::StatusOr<bool> {
        rows.push_back(row);
        bytes += engine::RowCost(row.key.size(), row.payload.size());
        return rows.size() < kReadRows * after.size() && bytes <= kBacklogBytes;
      });
  if (!status.ok()) {
    std::ranges::for_each(pages, MarkUsedUp);
    return status;
  }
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
  engine::JournalPagePtr page;
  engine::StreamWalk walk = WalkPages(
      {.stream = stream, .after = {engine::Position{Raw(position) - 1}}, .last = {position}},
      history, 1, page);
  const absl::StatusOr<const engine::Record*> row = walk.Next(deadline);
  if (absl::IsDataLoss(row.status())) {
    MarkUsedUp(page);
  }
  if (row.value_or(nullptr) == nullptr) {
    return row.ok() ? absl::OutOfRangeError("there is no such record") : row.status();
  }
  // The copy has a payload of its own, so that it does not keep the page in memory.
  engine::Record record = **row;
  record.payload = engine::Payload(std::string(record.payload.view()));
  return record;
}

absl::StatusOr<engine::StreamCursor> CursorBefore(engine::Journal& journal, engine::StreamId stream,
                                                  engine::Tx tx, engine::Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<engine::StreamTail> tails, journal.Tails(deadline));
  const auto tail = std::ranges::find(tails, stream, &engine::StreamTail::stream);
  ASSIGN_OR_RETURN(
      const std::optional<engine::Record> last,
      engine::FindLastRow(journal, stream, {tail->floor.position, tail->position}, deadline,
                          [tx](const engine::Record& row) { return row.tx < tx; }));
  const engine::StreamCursor found =
      last ? engine::StreamCursor{stream, last->position, last->digest}
           : engine::StreamCursor{stream};
  if (found.position < tail->floor.position) {
    return absl::OutOfRangeError("the history after the cursor was compacted");
  }
  return found;
}

}  // namespace api
