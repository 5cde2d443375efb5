// Runs a small fleet for days of compressed time, with compaction, searches and watches.

#pragma once

#include "bench/fleet/workload.h"

namespace bench {

// Prints and plots the store, the server's memory and a new replica's start. Returns false if the
// server could not keep the pace, or if the plot was not saved. Blocks.
bool RunDays(const FleetOptions& options, int hours, const std::string& program);

}  // namespace bench
