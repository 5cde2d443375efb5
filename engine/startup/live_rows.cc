#include "engine/startup/live_rows.h"

#include <algorithm>

#include "engine/backend/stream_walk.h"
#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {

absl::Status LiveRows::Read(Journal& journal, Position until, const std::function<bool()>& go_on) {
  if (cursor_.position != Position::kBeforeFirst) {
    return ReadNextPage(journal, until);
  }
  LiveRows first(cursor_.stream, keeps_keys_);
  RETURN_IF_ERROR(first.ReadToFloor(journal, go_on));
  *this = std::move(first);
  return absl::OkStatus();
}

// Only one scan can prove these rows, because compaction goes on removing some of them. Without a
// floor it reads the first row.
absl::Status LiveRows::ReadToFloor(Journal& journal, const std::function<bool()>& go_on) {
  StreamCheck check(cursor_);
  const auto end = [&] { return std::max(check.floor().position, Position{1}); };
  const auto is_done = [&] { return cursor_.position >= end(); };
  ScanOptions options{.after = {cursor_}};
  // A backend that can skip rows sends only the last one of those above the floor.
  std::vector<PositionRange> needed;
  options.needed = [&](StreamId /*stream*/) { return std::span<const PositionRange>(needed); };
  options.on_tails = [&](std::span<const StreamTail> tails) {
    const StreamTail& tail = *std::ranges::find(tails, cursor_.stream, &StreamTail::stream);
    check = StreamCheck(tail.stream, tail.floor);
    if (tail.position > end()) {
      needed = {{Position{1}, end()}, {tail.position, tail.position}};
    }
    return absl::OkStatus();
  };
  const auto take = [&](std::span<const Record> rows) {
    for (const Record& row : rows) {
      if (is_done()) {
        break;
      }
      RETURN_IF_ERROR(check.Take(row));
      Add(row);
    }
    return go_on() ? absl::OkStatus() : absl::CancelledError("the term has ended");
  };
  RETURN_IF_ERROR(journal.Scan(options, take, Deadline::After(std::chrono::minutes(10))));
  return is_done() ? absl::OkStatus() : absl::AbortedError("the stream has become shorter");
}

absl::Status LiveRows::ReadNextPage(Journal& journal, Position until) {
  constexpr std::uint64_t kPageRows = 250;  // The allocator keeps the memory of a page.
  StreamWalk walk(journal,
                  {.stream = cursor_.stream,
                   .after = {cursor_.position, cursor_.digest},
                   .last = {std::min(until, Position{Raw(cursor_.position) + kPageRows})}});
  const absl::Status status =
      walk.ForEach(Deadline::After(std::chrono::seconds(30)), [&](const Record& row) {
        Add(row);
        return !walk.needs_page();
      });
  return absl::IsOutOfRange(status) ? absl::AbortedError("the stream was compacted") : status;
}

void LiveRows::Add(const Record& row) {
  cursor_ = {row.stream, row.position, row.digest};
  tx_ = row.tx;
  last_checksum_ = row.checksum;
  if (!keeps_keys_) {
    return;
  }
  const std::string hash = Sha256Of(row.key);
  const std::pair key(ReadU64(hash), ReadU64(std::string_view(hash).substr(8)));
  if ((row.flags & kTombstone) != 0) {
    newest_.erase(key);
  } else {
    newest_[key] = {row.position, row.checksum};
  }
}

StreamCheckpoint LiveRows::MakeCheckpoint() const {
  // The last row carries the digest, so it is there even if it is a tombstone.
  StreamCheckpoint checkpoint{cursor_.stream,
                              {cursor_.position, cursor_.digest, 0, last_checksum_}};
  std::vector<Position> positions = {cursor_.position};
  positions.reserve(newest_.size() + 1);
  for (const auto& [key, row] : newest_) {
    if (row.position != cursor_.position) {
      positions.push_back(row.position);
      checkpoint.floor.sum += row.checksum;
    }
  }
  checkpoint.floor.rows = positions.size();
  std::ranges::sort(positions);
  checkpoint.rows.reserve(positions.size());
  for (const Position position : positions) {
    if (!checkpoint.rows.empty() && Next(checkpoint.rows.back().last) == position) {
      checkpoint.rows.back().last = position;
    } else {
      checkpoint.rows.push_back({position, position});
    }
  }
  return checkpoint;
}

}  // namespace engine::inline libhalo
