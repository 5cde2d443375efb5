// The metrics of a runtime, which the server and the library both show.

#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace engine::inline halo {

class Runtime;

using MetricLabels = std::vector<std::pair<std::string, std::string>>;

struct Metric {
  bool is_counter;
  const char* name;
  const char* help;
  double value;
  MetricLabels labels;
};

// One thread.
struct MetricList {
  void Counter(const char* name, const char* help, auto value, MetricLabels labels = {}) {
    items.push_back({true, name, help, static_cast<double>(value), std::move(labels)});
  }
  void Gauge(const char* name, const char* help, auto value, MetricLabels labels = {}) {
    items.push_back({false, name, help, static_cast<double>(value), std::move(labels)});
  }

  // Returns Prometheus' text format.
  std::string Text() const;

  std::vector<Metric> items;
};

// Never blocks.
MetricList MetricsOf(Runtime& runtime);

}  // namespace engine::inline halo
