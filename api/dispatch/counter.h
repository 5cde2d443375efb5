// LabeledCounter: a counter metric with one series for each set of labels.

#pragma once

#include <map>

#include "api/dispatch/host.h"

namespace api {

// Thread-safe; never blocks. Label values must come from a small, fixed set.
class LabeledCounter {
 public:
  // The counter must live as long as the host's parts.
  LabeledCounter(Host& host, const char* name, const char* help) {
    host.metrics.emplace_back([this, name, help](Samples& samples) {
      engine::MutexLock lock(mutex_);
      for (const auto& [labels, count] : counts_) {
        samples.Counter(name, help, count, labels);
      }
    });
  }

  void Add(const MetricLabels& labels, std::uint64_t count = 1) {
    engine::MutexLock lock(mutex_);
    counts_[labels] += count;
  }

 private:
  engine::Mutex mutex_;
  std::map<MetricLabels, std::uint64_t> counts_ ABSL_GUARDED_BY(mutex_);
};

// Returns `GET /api/v1/devices/{id}`, as metrics and the audit name a route.
inline std::string RouteLabel(const Request& request) {
  return std::string(request.method_name()) + " " + std::string(request.route());
}

}  // namespace api
