#include "engine/write/way.h"

namespace engine::inline libhalo {

WayChoice ChooseWay(WayResult last, PlacingPolicy* policy, Tx newest, Duration now) {
  switch (last.kind) {
    case WayResult::Kind::kBatchIsPinned:
      return {CommitWay::kGuessed, last.pin};
    case WayResult::Kind::kCannotPlaceNow:
      return {CommitWay::kGuessed, Pin::kOther};
    case WayResult::Kind::kCannotGuessNow:
      return {CommitWay::kLocked, last.pin};
    case WayResult::Kind::kNeedsLock:
      // If nothing else has pinned the batch, its earlier misses count as the reason.
      return {CommitWay::kLocked, last.pin == Pin::kNone ? Pin::kConflict : last.pin};
    case WayResult::Kind::kDone:
      break;  // No way has been tried for the next batch.
  }
  if (policy == nullptr) {
    return {CommitWay::kGuessed, Pin::kAlone};
  }
  policy->NoteJournal(newest, now);
  if (!policy->HasOtherWriters(now)) {
    return {CommitWay::kGuessed, Pin::kAlone};
  }
  if (policy->IsPausedByConflicts(now)) {
    return {CommitWay::kGuessed, Pin::kConflict};
  }
  return {CommitWay::kPlaced, Pin::kNone};
}

}  // namespace engine::inline libhalo
