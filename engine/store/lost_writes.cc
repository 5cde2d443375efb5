#include "engine/store/lost_writes.h"

#include "engine/state/lineage.h"
#include "engine/store/own_streams.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kRememberedHistories = 100;

// Another store's history, or a part of one, tells nothing about this store's writes.
bool IsWholeOwnHistory(const View& view) {
  return view.refusal.ok() && view.Whole().ok();
}

}  // namespace

void LostHistories::Remember(const ViewPtr& dropped) {
  if (!IsWholeOwnHistory(*dropped)) {
    return;
  }
  View end = *dropped;
  for (StreamView& stream : end.streams) {
    if (stream.stream != kOwnLineageStream) {
      stream.image = nullptr;
    }
  }
  const MutexLock lock(mutex_);
  ends_.push_back(std::move(end));
  if (ends_.size() > kRememberedHistories) {
    ends_.pop_front();
  }
}

std::vector<LostWrites> LostHistories::Compare(const View& present,
                                               const std::vector<Stream>& streams) const {
  std::vector<LostWrites> losses;
  if (!IsWholeOwnHistory(present)) {
    return losses;
  }
  const MutexLock lock(mutex_);
  for (const View& end : ends_) {
    const Tx kept = FindFork(end, present, kOwnLineageStream).latest;
    LostWrites lost{.after = kept, .last = end.tx, .last_at = end.at};
    for (const Stream& stream : streams) {
      if (Raw(stream.id()) < kFirstOwnStream && end.Find(stream.id())->tx > kept) {
        lost.streams.push_back(stream.name());
      }
    }
    if (!lost.streams.empty()) {
      losses.push_back(std::move(lost));
    }
  }
  return losses;
}

}  // namespace engine::inline libhalo
