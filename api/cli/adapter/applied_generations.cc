#include "api/cli/adapter/applied_generations.h"

#include <algorithm>
#include <utility>

namespace api::cli::adapter {

void AppliedGenerations::Note(const std::string& id, std::int64_t generation,
                              engine::Timestamp reported) {
  const engine::MutexLock lock(mutex_);
  Applied& applied = applied_[id];
  if (generation >= applied.generation) {
    applied = {.generation = generation, .reported = std::max(applied.reported, reported)};
  }
}

void AppliedGenerations::Forget(const std::string& id) {
  const engine::MutexLock lock(mutex_);
  applied_.erase(id);
}

void AppliedGenerations::NoteRemoval(const std::string& id) {
  constexpr std::size_t kMostRemoved = 100'000;
  const engine::MutexLock lock(mutex_);
  const auto found = applied_.find(id);
  if (found == applied_.end() || std::exchange(found->second.is_removed, true)) {
    return;
  }
  removed_.push_back(id);
  if (removed_.size() > kMostRemoved) {
    const auto oldest = applied_.find(removed_.front());
    if (oldest != applied_.end() && oldest->second.is_removed) {
      applied_.erase(oldest);
    }
    removed_.pop_front();
  }
}

std::optional<std::int64_t> AppliedGenerations::HigherThan(const std::string& id,
                                                           std::int64_t generation,
                                                           engine::Timestamp succeeded) {
  const engine::MutexLock lock(mutex_);
  const auto found = applied_.find(id);
  if (found == applied_.end() || generation >= found->second.generation) {
    return std::nullopt;
  }
  Applied& applied = found->second;
  const bool was_changed = applied.waits_at != 0 && generation > applied.waits_at;
  if (was_changed || succeeded > applied.reported) {
    applied_.erase(found);
    return std::nullopt;
  }
  applied.waits_at = generation;
  applied.is_removed = false;
  return applied.generation;
}

}  // namespace api::cli::adapter
