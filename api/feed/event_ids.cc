#include "api/feed/event_ids.h"

namespace api {
namespace {

constexpr std::size_t kIdSlots = 8192;

// The digests are hashes already. They differ with the streams that a watch follows.
std::size_t SlotOf(const HistoryCursor& cursor) {
  std::uint64_t hash = cursor.before_renewal ? 1 : 0;
  for (const engine::StreamCursor& stream : cursor.streams) {
    hash += engine::Raw(stream.digest);
  }
  return hash % kIdSlots;
}

}  // namespace

void EventIds::Append(const HistoryCursor& cursor, std::string& out) {
  const engine::MutexLock lock(mutex_);
  slots_.resize(kIdSlots);
  Slot& slot = slots_[SlotOf(cursor)];
  if (slot.id.empty() || slot.cursor != cursor) {
    slot = {cursor, seal_.Show(cursor)};
    ++sealed_;
  }
  out += slot.id;
}

std::uint64_t EventIds::sealed() const {
  const engine::MutexLock lock(mutex_);
  return sealed_;
}

}  // namespace api
