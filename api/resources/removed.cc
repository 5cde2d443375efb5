#include "api/resources/removed.h"

#include <algorithm>
#include <utility>

#include "engine/backend/stream_walk.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "schemas/streams.h"

namespace api {
namespace {

// How long a caller waits for its turn: it takes a worker from others.
constexpr engine::Duration kPatience = std::chrono::seconds(2);

engine::Floor FloorIn(const std::vector<engine::StreamTail>& tails) {
  const auto tail =
      std::ranges::find(tails, schemas::kResourcesStream, &engine::StreamTail::stream);
  return tail == tails.end() ? engine::Floor() : tail->floor;
}

}  // namespace

absl::StatusOr<std::optional<engine::Position>> RemovedResources::Find(
    engine::Journal& journal, std::string_view id, const engine::StreamCursor& head,
    engine::Deadline deadline) {
  RETURN_IF_ERROR(BeginTurn(deadline));
  const absl::Status status = ReadUpTo(journal, head, deadline);
  std::optional<engine::Position> found;
  const auto at = tombstones_.find(engine::Checksum64(id));
  if (at != tombstones_.end() && at->second <= head.position) {
    found = at->second;
  }
  EndTurn();
  RETURN_IF_ERROR(status);
  return found;
}

absl::StatusOr<std::vector<engine::Position>> RemovedResources::All(
    engine::Journal& journal, const engine::StreamCursor& head, engine::Deadline deadline) {
  RETURN_IF_ERROR(BeginTurn(deadline));
  const absl::Status status = ReadUpTo(journal, head, deadline);
  std::vector<engine::Position> positions;
  for (const auto& [hash, position] : tombstones_) {
    if (position <= head.position) {
      positions.push_back(position);
    }
  }
  EndTurn();
  RETURN_IF_ERROR(status);
  std::ranges::sort(positions);
  return positions;
}

absl::Status RemovedResources::BeginTurn(engine::Deadline deadline) {
  deadline = deadline.EarlierOf(engine::Deadline::After(kPatience));
  engine::MutexLock lock(mutex_);
  while (is_reading_) {
    if (!turn_ended_.WaitUntil(mutex_, deadline)) {
      return absl::ResourceExhaustedError("another request is scanning for removed resources");
    }
  }
  is_reading_ = true;
  return absl::OkStatus();
}

void RemovedResources::EndTurn() {
  {
    engine::MutexLock lock(mutex_);
    is_reading_ = false;
  }
  turn_ended_.Signal();
}

void RemovedResources::Forget() {
  tombstones_.clear();
  read_ = {};
}

absl::Status RemovedResources::ReadUpTo(engine::Journal& journal, const engine::StreamCursor& head,
                                        engine::Deadline deadline) {
  if (read_.position == head.position && read_.digest == head.digest) {
    return absl::OkStatus();
  }
  // A caller with a newer view had its turn first. Or the store went back.
  if (GUARD_AGAINST("removed.older-view", read_.position > head.position)) {
    const absl::StatusOr<bool> is_stored = engine::HasCursor(journal, read_, deadline);
    if (is_stored.ok() ? *is_stored : !absl::IsOutOfRange(is_stored.status())) {
      return is_stored.status();
    }
  }
  absl::Status status = ReadOn(journal, head, deadline);
  if (GUARD_AGAINST("removed.chain", engine::IsHistoryChanged(status))) {
    Forget();
    status = ReadOn(journal, head, deadline);
  }
  return engine::UnavailableIfHistoryChanged(status);
}

absl::Status RemovedResources::ReadOn(engine::Journal& journal, const engine::StreamCursor& head,
                                      engine::Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<engine::StreamTail> tails, journal.Tails(deadline));
  const engine::Floor floor = FloorIn(tails);
  if (std::exchange(floor_, floor.position) != floor.position) {
    absl::erase_if(tombstones_, [this](const auto& known) { return known.second <= floor_; });
  }
  if (read_.position < floor.position) {
    read_ = {schemas::kResourcesStream, floor.position, floor.digest};
  }
  engine::StreamWalk walk(journal, {.stream = schemas::kResourcesStream,
                                    .after = {read_.position, read_.digest},
                                    .last = {head.position, head.digest},
                                    .passes_gap = engine::AnyGap});
  RETURN_IF_ERROR(walk.ForEach(deadline, [this](const engine::Record& row) {
    if ((row.flags & engine::kTombstone) != 0) {
      tombstones_[engine::Checksum64(row.key)] = row.position;
    }
    read_ = {row.stream, row.position, row.digest};
    return true;
  }));
  return read_.position == head.position
             ? absl::OkStatus()
             : absl::UnavailableError("the store was compacted past the view that it gave");
}

}  // namespace api
