// Simulates a fleet's year on a data directory, one day at a time.

#pragma once

#include <vector>

#include "api/server/maintenance/retention_options.h"

namespace bench {

// What is measured at the end of a day.
struct DayOfFleet {
  double heap_mib = 0;  // What malloc has handed out since the year began.
  double disk_mib = 0;  // The files of the data directory, free pages included.
  std::size_t devices = 0;
  std::size_t audit_entries = 0;
};

// Ends the program if the store fails, or if its replay at the end differs from the served state.
std::vector<DayOfFleet> SimulateYear(int devices, const api::RetentionOptions& retention);

}  // namespace bench
