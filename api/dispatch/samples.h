// Samples: the values of metrics, read from their owners at each scrape.

#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "api/common/version.h"

namespace api {

using MetricLabels = std::vector<std::pair<std::string, std::string>>;
enum class MetricType { kCounter, kGauge, kHistogram };

// One number or histogram, read from its owner.
struct Sample {
  std::string name;
  std::string help;
  MetricType type = MetricType::kCounter;
  double value = 0;  // Of a histogram: the sum of what was observed.
  MetricLabels labels;
  // A histogram lists its upper bounds, up to infinity, each with its cumulative count.
  std::vector<std::pair<double, std::uint64_t>> buckets = {};
};

struct Samples : std::vector<Sample> {
  void Counter(const char* name, const char* help, const auto& value, MetricLabels labels = {}) {
    push_back({name, help, MetricType::kCounter, static_cast<double>(value), std::move(labels)});
  }
  void Gauge(const char* name, const char* help, const auto& value, MetricLabels labels = {}) {
    push_back({name, help, MetricType::kGauge, static_cast<double>(value), std::move(labels)});
  }
};

// Adds the labels that every `hyperfleet_` metric has.
inline MetricLabels WithApiLabels(MetricLabels labels) {
  labels.emplace_back("component", "api");
  labels.emplace_back("version", kVersion);
  return labels;
}

}  // namespace api
