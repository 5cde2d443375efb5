#include "engine/store/jobs/parked_events.h"

#include "engine/backend/journal.h"
#include "engine/backend/stream_walk.h"

namespace engine::inline libhalo {
namespace {

// Reading past this many other events costs about as much as another query.
constexpr std::uint64_t kLongestGapOfParked = 32;

}  // namespace

ParkedEvents::ParkedEvents(std::vector<ParkedRow> rows) : rows_(std::move(rows)) {
  for (const ParkedRow& row : rows_) {
    last_[row.stream] = Next(row.before.position());
  }
}

absl::StatusOr<std::vector<Record>> ParkedEvents::ReadAfter(const MergedCheckpoint& after,
                                                            Journal& journal, Deadline deadline) {
  const auto is_passed = [&after](const ParkedRow& row) {
    return row.before.position() < after.Of(row.stream).position();
  };
  while (next_ < rows_.size() && is_passed(rows_[next_])) {
    ++next_;
  }
  std::map<StreamId, StreamWalk> walks;
  std::vector<Record> page;
  std::size_t bytes = 0;
  for (const ParkedRow& row : std::span(rows_).subspan(next_)) {
    const Position before = row.before.position();
    auto walk = walks.find(row.stream);
    if (walk == walks.end() ||
        Raw(before) > Raw(walk->second.cursor().position) + kLongestGapOfParked) {
      const WalkOptions from_there = {.stream = row.stream,
                                      .after = {before, row.before.digest()},
                                      .last = {last_.at(row.stream)},
                                      .first_page_rows = 1};
      walk = walks.insert_or_assign(row.stream, StreamWalk(journal, from_there)).first;
    }
    const Record* event = nullptr;
    do {
      ASSIGN_OR_RETURN(event, walk->second.Next(deadline));
    } while (event != nullptr && event->position <= before);
    if (event == nullptr) {
      return absl::DataLossError("a parked event lies beyond the end of its stream");
    }
    page.push_back(*event);
    bytes += RowCost(event->key.size(), event->payload.size());
    if (page.size() == EventMarks::kEventsOfWrite || bytes >= kNewsPageBytes) {
      break;
    }
  }
  return page;
}

}  // namespace engine::inline libhalo
