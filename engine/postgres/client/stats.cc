#include "engine/postgres/client/stats.h"

namespace engine::postgres::inline libhalo {

std::uint64_t Stats::errors() const {
  std::uint64_t sum = 0;
  for (const std::atomic<std::uint64_t>& count : errors_) {
    sum += count;
  }
  return sum;
}

void Stats::SetFacts(Facts facts) {
  MutexLock lock(mutex_);
  facts_ = std::move(facts);
}

Stats::Facts Stats::facts() const {
  MutexLock lock(mutex_);
  return facts_;
}

}  // namespace engine::postgres::inline libhalo
