// Puts all loads that take memory on one replica at once, and times an operator's kills beside them
// (docs/reference/performance.md#memory-under-load).

#pragma once

#include <string>

namespace bench {

// Prints a table, and returns whether the replica meets its musts with and without TLS. `divisor`
// divides all counts. It blocks, and ends the program on an error of the set-up.
bool MeasureClientMemory(const std::string& program, std::size_t divisor);

}  // namespace bench
