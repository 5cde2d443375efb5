// Defines the metrics as ClickHouse queries over the table `halo_metrics`. The queries take the
// parameters `exp` and `metric`. Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace api::evidence {

// Returns the sources that can measure a metric, in the order in which they are asked.
std::vector<std::string> SourcesOf(std::string_view metric);
bool IsEvalMetric(std::string_view metric);

// The answer has one row with `n` (rows), `start` (Unix seconds) and `spend` (dollars).
std::string WindowQuery();
// The answer has a row with `variant` and `v` for each unit.
std::string SampleQuery(std::string_view metric, std::string_view source);

}  // namespace api::evidence
