#include "engine/tables/disk/known_gaps.h"

#include <algorithm>

namespace engine::inline libhalo {

void KnownGaps::Add(KeyInterval gap) {
  if (gap.empty()) {
    return;
  }
  const MutexLock lock(mutex_);
  for (auto known = begin_by_end_.lower_bound(gap.begin);
       known != begin_by_end_.end() && known->second <= gap.end;
       known = begin_by_end_.erase(known)) {
    gap = {std::min(gap.begin, known->second), std::max(gap.end, known->first)};
  }
  begin_by_end_.emplace(std::move(gap.end), std::move(gap.begin));
}

KeyInterval KnownGaps::TakePart(KeyInterval& keys, bool descending) const {
  KeyInterval part = keys;
  const MutexLock lock(mutex_);
  if (descending) {
    const auto gap = begin_by_end_.lower_bound(part.end);
    if (gap != begin_by_end_.end()) {
      part.end = std::min(part.end, gap->second);
    }
    if (gap != begin_by_end_.begin()) {
      part.begin = std::max(part.begin, std::prev(gap)->first);
    }
    keys.end = part.begin;
    return part;
  }
  auto gap = begin_by_end_.upper_bound(part.begin);
  if (gap != begin_by_end_.end() && gap->second <= part.begin) {
    part.begin = (gap++)->first;
  }
  if (gap != begin_by_end_.end()) {
    part.end = std::min(part.end, gap->second);
  }
  keys.begin = part.end;
  return part;
}

}  // namespace engine::inline libhalo
