#include "engine/backend/floor_scan.h"

#include <algorithm>

#include "engine/backend/stream_check.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

Floor FloorAmong(std::span<const StreamTail> tails, StreamId stream) {
  const auto tail = std::ranges::find(tails, stream, &StreamTail::stream);
  return tail == tails.end() ? Floor() : tail->floor;
}

}  // namespace

absl::Status ProveFloor(Journal& journal, StreamId stream, Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<StreamTail> before, journal.Tails(deadline));
  if (FloorAmong(before, stream).position == Position::kBeforeFirst) {
    return absl::OkStatus();
  }
  StreamCheck check(StreamCursor{stream});
  bool is_proved = false;
  ScanOptions scan{.after = {StreamCursor{stream}}};
  scan.on_tails = [&](std::span<const StreamTail> tails) {
    check = StreamCheck(stream, FloorAmong(tails, stream));
    return absl::OkStatus();
  };
  const auto take = [&](std::span<const Record> rows) -> absl::Status {
    for (const Record& row : rows) {
      RETURN_IF_ERROR(check.Take(row));
      is_proved = row.position >= check.floor().position;
      if (is_proved) {
        return absl::CancelledError("the later rows are not needed");
      }
    }
    return absl::OkStatus();
  };
  const absl::Status scanned = journal.Scan(scan, take, deadline);
  return is_proved || scanned.ok() ? check.Finish() : scanned;
}

}  // namespace engine::inline libhalo
