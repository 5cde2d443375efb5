// Defines the metrics as ClickHouse queries over the table `halo_metrics`. The queries take the
// parameters `exp` and `metric`, and with `is_bounded` also `since`, in Unix milliseconds.
// Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace api::evidence {

// Returns the sources that can measure a metric, in the order in which they are asked.
std::vector<std::string> SourcesOf(std::string_view metric);
bool IsEvalMetric(std::string_view metric);

// The answer has one row with `n` (rows), `start` (Unix seconds), `spend` (dollars) and `refused`
// (cumulative points).
std::string WindowQuery(bool is_bounded);
// The answer has a row with `variant` and `v` for each unit.
std::string SampleQuery(std::string_view metric, std::string_view source, bool is_bounded);

}  // namespace api::evidence
