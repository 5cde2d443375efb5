#include "engine/write/placing.h"

#include <algorithm>
#include <chrono>

namespace engine::inline libhalo {
namespace {

constexpr Duration kOtherWritersTime = std::chrono::seconds(1);
constexpr Duration kPlacingPause = std::chrono::milliseconds(50);
// A busy process places its next batch within this time.
constexpr Duration kBusyWriterTime = std::chrono::milliseconds(20);

}  // namespace

Pin PlacingPolicy::Choose(Tx newest, Duration now) {
  NoteJournal(newest, now);
  if (now >= has_others_until_) {
    return Pin::kAlone;
  }
  return now < paused_until_ ? Pin::kConflict : Pin::kNone;
}

void PlacingPolicy::NoteCommit(Tx first, Tx last, Duration now) {
  NoteJournal(Tx{Raw(first) - 1}, now);
  known_ = last;
}

void PlacingPolicy::NoteConflicts(Duration now) {
  paused_until_ = now + kPlacingPause;
}

void PlacingPolicy::NotePlaced(Tx last, std::size_t writes, Duration now) {
  NoteCommit(Tx{Raw(last) - writes + 1}, last, now);
  placing_until_ = now + kBusyWriterTime;
}

void PlacingPolicy::NoteJournal(Tx newest, Duration now) {
  if (known_ && newest > *known_) {
    has_others_until_ = now + kOtherWritersTime;
  }
  known_ = std::max(newest, known_.value_or(newest));
}

LockedState ProvisionalState(const Catalogue& catalogue, const View& view, const Origin& origin) {
  LockedState state;
  state.news.origin = origin;
  state.last_tx = view.tx;
  state.now = view.at;
  for (const StreamSpec& spec : catalogue) {
    StreamTail& tail = state.tails.emplace_back();
    tail.stream = spec.id;
    if (const StreamView* stream = view.Find(spec.id)) {
      tail.position = stream->position;
      tail.digest = stream->digest;
    }
  }
  return state;
}

}  // namespace engine::inline libhalo
