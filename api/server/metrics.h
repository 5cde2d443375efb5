// Metrics: what `/metrics` shows, in the text format of Prometheus 0.0.4.
//
// Requests are counted as they are answered; everything else is read from its
// owner when somebody asks.

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/common/samples.h"
#include "api/http/request.h"

namespace api {

// Returns the samples in that format, sorted by name.
std::string PrometheusText(Samples samples);

// Thread-safe.
class Metrics {
 public:
  Metrics();
  ~Metrics();
  Metrics(const Metrics&) = delete;
  Metrics& operator=(const Metrics&) = delete;

  // `source` adds to the samples of every answer; it must not block. REQUIRES: before the first
  // Text.
  void AddSource(std::function<void(Samples&)> source);

  // Counts an answer in `halo_server_...`, and one of the resource API also in
  // `hyperfleet_api_...`. From one thread at a time. Never blocks for long.
  void Observe(const Request& request, int status, double seconds);
  // Drops the series of a route that has been removed. Call it from the thread that observes.
  void Forget(Method method, std::string_view route_label);

  // Without `names_tenants`, it leaves out each series whose label `tenant` has a value.
  std::string Text(bool names_tenants = true) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace api
