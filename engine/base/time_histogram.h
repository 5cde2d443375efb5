// TimeHistogram counts times by the bounds that they keep to, as a histogram of Prometheus does.

#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <iterator>

#include "engine/base/clock.h"

namespace engine::inline libhalo {

// Thread-safe; never blocks. `Bounds` is a rising array of seconds.
template <const auto& Bounds>
class TimeHistogram {
 public:
  struct Totals {
    // How many times were within each bound. The last number counts all.
    std::array<std::uint64_t, std::size(Bounds) + 1> within = {};
    double seconds = 0;
  };

  void Add(Duration time) {
    const double seconds = std::chrono::duration<double>(time).count();
    const auto bucket = std::ranges::lower_bound(Bounds, seconds) - std::begin(Bounds);
    counts_[bucket].fetch_add(1, std::memory_order_relaxed);
    seconds_.fetch_add(seconds, std::memory_order_relaxed);
  }

  // Returns `totals` with this histogram's times added.
  Totals Read(Totals totals = {}) const {
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < counts_.size(); ++i) {
      count += counts_[i].load(std::memory_order_relaxed);
      totals.within[i] += count;
    }
    totals.seconds += seconds_.load(std::memory_order_relaxed);
    return totals;
  }

 private:
  std::array<std::atomic<std::uint64_t>, std::size(Bounds) + 1> counts_ = {};
  std::atomic<double> seconds_ = 0;
};

// These bounds reach from a read in memory to the default timeout.
inline constexpr double kLatencyBounds[] = {0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005,
                                            0.01,   0.025,   0.05,   0.1,   0.25,   0.5,
                                            1,      2.5,     5,      10,    30};
using LatencyHistogram = TimeHistogram<kLatencyBounds>;

}  // namespace engine::inline libhalo
