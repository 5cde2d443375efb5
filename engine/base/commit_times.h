// CommitTimes: how long transactions or catch-ups took, minute by minute for the last hour.

#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "engine/base/clock.h"
#include "engine/base/mutex.h"

namespace engine::inline libhalo {

// Thread-safe; never blocks. `now` is on the boot clock.
class CommitTimes {
 public:
  // Percentiles are rounded up by at most a tenth.
  struct Period {
    std::uint64_t count = 0;
    Duration p50 = {};
    Duration p99 = {};
  };
  struct Hour {
    Period whole;
    std::vector<Period> minutes;  // There are 60, and the last one is under way.
  };

  void Add(Duration took, Duration now);
  Hour LastHour(Duration now) const;

 private:
  using Histogram = std::map<Duration, std::uint64_t>;  // The keys are upper bounds.
  static Period Summarize(const Histogram& histogram);

  mutable Mutex mutex_;
  std::map<std::int64_t, Histogram> minutes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
