#include "engine/backend/gaps.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/backend/reader.h"
#include "engine/backend/row_damage.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {

absl::Status CompactedRowError(StreamId stream, Position position) {
  return absl::OutOfRangeError(absl::StrFormat("stream %d position %d: compaction has removed it",
                                               Raw(stream), Raw(position)));
}

absl::Status OtherHistoryError(StreamId stream, Position position) {
  return MarkedAsHistoryChanged(absl::StrFormat(
      "stream %d position %d: the store's history has changed", Raw(stream), Raw(position)));
}

absl::StatusOr<Floor> ExplainGap(Journal& journal, StreamId stream, Position missing,
                                 std::span<const Record> rest, Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, journal.Tails(deadline));
  const auto tail = std::ranges::find(tails, stream, &StreamTail::stream);
  if (tail == tails.end() || (tail->position < missing && tail->floor.position < missing)) {
    return OtherHistoryError(stream, missing);
  }
  const Floor& floor = tail->floor;
  if (!rest.empty() && rest.front().position <= floor.position) {
    return floor;
  }
  // The rows and the tails may be of two histories, so only a second miss shows damage.
  const Position needed = std::max(missing, floor.position);
  ASSIGN_OR_RETURN(const std::vector<Record> again,
                   journal.ReadStream(stream, needed, 1, deadline));
  if (!again.empty() && again.front().position == needed) {
    return OtherHistoryError(stream, missing);
  }
  if (needed == floor.position) {
    return MissingFloorRow(stream, floor);
  }
  return rest.empty() ? DamageAt(stream, needed, "the rows end here, so this one is missing")
                      : MissingRow(needed, rest.front());
}

absl::StatusOr<std::vector<Record>> ReadUpToDamage(Journal& journal, StreamId stream, Position from,
                                                   int limit, Deadline deadline) {
  if (deadline.HasPassed()) {
    return absl::DeadlineExceededError("the history is too long for one request");
  }
  absl::StatusOr<std::vector<Record>> rows = journal.ReadStream(stream, from, limit, deadline);
  while (absl::IsDataLoss(rows.status()) && limit > 1) {
    limit /= 2;
    rows = journal.ReadStream(stream, from, limit, deadline);
  }
  return rows;
}

}  // namespace engine::inline libhalo
