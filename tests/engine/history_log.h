// Counts the changed histories that the log reports.

#pragma once

#include <algorithm>
#include <cstddef>
#include <string>

#include "tests/support/logs.h"

namespace engine::inline libhalo {

// Returns how many streams the running test has found with another history.
inline std::size_t LoggedHistoryChanges() {
  return static_cast<std::size_t>(
      std::ranges::count_if(support::LogLines(), [](const std::string& line) {
        return line.find("history changed") != std::string::npos &&
               line.find("store_digest") != std::string::npos;
      }));
}

}  // namespace engine::inline libhalo
