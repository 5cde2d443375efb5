#include "engine/base/commit_times.h"

#include <bit>

namespace engine::inline libhalo {
namespace {

constexpr std::int64_t kMinutesKept = 60;

}  // namespace

void CommitTimes::Add(Duration took, Duration now) {
  // A bucket holds the times that agree in their first five bits.
  const auto nanos = static_cast<std::uint64_t>(took.count());
  const Duration bound(nanos | (std::bit_ceil((nanos >> 5) + 1) - 1));
  const std::int64_t minute = now / std::chrono::minutes(1);
  MutexLock lock(mutex_);
  ++minutes_[minute][bound];
  minutes_.erase(minutes_.begin(), minutes_.upper_bound(minute - kMinutesKept));
}

CommitTimes::Hour CommitTimes::LastHour(Duration now) const {
  const std::int64_t first = now / std::chrono::minutes(1) - kMinutesKept + 1;
  Hour hour{{}, std::vector<Period>(kMinutesKept)};
  Histogram whole;
  for (std::int64_t i = 0; i < kMinutesKept; ++i) {
    Histogram histogram;
    {
      // Reads and commits wait for this mutex, so it is held only to copy one minute.
      MutexLock lock(mutex_);
      if (const auto minute = minutes_.find(first + i); minute != minutes_.end()) {
        histogram = minute->second;
      }
    }
    hour.minutes[i] = Summarize(histogram);
    for (const auto& [bound, count] : histogram) {
      whole[bound] += count;
    }
  }
  hour.whole = Summarize(whole);
  return hour;
}

CommitTimes::Period CommitTimes::Summarize(const Histogram& histogram) {
  Period period;
  for (const auto& [bound, count] : histogram) {
    period.count += count;
  }
  std::uint64_t below = 0;
  for (const auto& [bound, count] : histogram) {
    period.p50 = below * 2 < period.count ? bound : period.p50;
    period.p99 = below * 100 < period.count * 99 ? bound : period.p99;
    below += count;
  }
  return period;
}

}  // namespace engine::inline libhalo
