#include "engine/write/placing.h"

#include <algorithm>
#include <chrono>

namespace engine::inline libhalo {
namespace {

constexpr Duration kOtherWritersTime = std::chrono::seconds(1);
constexpr Duration kPlacingPause = std::chrono::milliseconds(50);

}  // namespace

void PlacingPolicy::NoteCommit(Tx first, Tx last, Duration now) {
  NoteJournal(Tx{Raw(first) - 1}, now);
  known_ = last;
}

void PlacingPolicy::NoteConflicts(Duration now) {
  paused_until_ = now + kPlacingPause;
}

void PlacingPolicy::NoteOtherWriters(Duration now) {
  has_others_until_ = now + kOtherWritersTime;
}

void PlacingPolicy::NoteJournal(Tx newest, Duration now) {
  if (known_ && newest > *known_) {
    NoteOtherWriters(now);
  }
  known_ = std::max(newest, known_.value_or(newest));
}

}  // namespace engine::inline libhalo
