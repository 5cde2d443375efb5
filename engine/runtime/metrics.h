// The metrics of a runtime, which the server and the library both show.

#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/time_histogram.h"

namespace engine::inline libhalo {

class Runtime;

using MetricLabels = std::vector<std::pair<std::string, std::string>>;
enum class MetricType { kCounter, kGauge, kHistogram };

// One number or histogram, read from its owner.
struct Sample {
  std::string name;
  std::string help;
  MetricType type = MetricType::kCounter;
  double value = 0;  // For a histogram, this is the sum of what was observed.
  MetricLabels labels;
  // A histogram lists its upper bounds, up to infinity, each with its cumulative count.
  std::vector<std::pair<double, std::uint64_t>> buckets = {};
};

// One thread.
struct Samples : std::vector<Sample> {
  void Counter(const char* name, const char* help, const auto& value, MetricLabels labels = {}) {
    push_back({name, help, MetricType::kCounter, static_cast<double>(value), std::move(labels)});
  }
  void Gauge(const char* name, const char* help, const auto& value, MetricLabels labels = {}) {
    push_back({name, help, MetricType::kGauge, static_cast<double>(value), std::move(labels)});
  }
  void Histogram(const char* name, const char* help, const LatencyHistogram::Totals& totals,
                 MetricLabels labels = {});
};

// Returns Prometheus' text format, so that the library needs no client of Prometheus.
std::string MetricsText(const Samples& samples);

// Never blocks.
void AddRuntimeMetrics(Runtime& runtime, Samples& metrics);

}  // namespace engine::inline libhalo
