// Samples: the values of metrics, read from their owners at each scrape.

#pragma once

#include "api/common/version.h"
#include "engine/runtime/metrics.h"

namespace api {

using engine::MetricLabels;
using engine::MetricType;
using engine::Sample;
using engine::Samples;

// Adds the labels that every `hyperfleet_` metric has.
inline MetricLabels WithApiLabels(MetricLabels labels) {
  labels.emplace_back("component", "api");
  labels.emplace_back("version", kVersion);
  return labels;
}

}  // namespace api
