// RunCounts counts a runner's commands for its metrics. Thread-safe; never blocks for long.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "engine/base/clock.h"
#include "engine/base/mutex.h"

namespace api::cli::adapter {

class RunCounts {
 public:
  // Counts a run as running while it exists, and then as ended.
  class Run {
   public:
    // `reason` must outlive this object, which reads it at its end. It is empty for a success.
    Run(RunCounts& counts, std::string action, const std::string& reason)
        : counts_(counts), action_(std::move(action)), reason_(reason) {
      const engine::MutexLock lock(counts_.mutex_);
      ++counts_.totals_.running;
    }
    ~Run() {
      const engine::MutexLock lock(counts_.mutex_);
      --counts_.totals_.running;
      ++counts_.totals_.ended[{action_, reason_.empty() ? "Succeeded" : reason_}];
      counts_.totals_.time += engine::SystemClock().SinceBoot() - start_;
    }
    Run(const Run&) = delete;
    Run& operator=(const Run&) = delete;

   private:
    RunCounts& counts_;
    const std::string action_;
    const std::string& reason_;
    const engine::Duration start_ = engine::SystemClock().SinceBoot();
  };

  struct Totals {
    std::uint64_t running = 0;
    // The keys are an action and a reason. The usual ones exist from the start, so that a rate
    // shows their first run too.
    std::map<std::pair<std::string, std::string>, std::uint64_t> ended = {
        {{"apply", "Succeeded"}, 0},
        {{"apply", "Failed"}, 0},
        {{"delete", "Succeeded"}, 0},
        {{"delete", "Failed"}, 0}};
    engine::Duration time = {};
  };

  Totals totals() const {
    const engine::MutexLock lock(mutex_);
    return totals_;
  }

 private:
  mutable engine::Mutex mutex_;
  Totals totals_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api::cli::adapter
