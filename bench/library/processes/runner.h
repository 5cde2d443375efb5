// Runs the part `processes` of `./dev bench library`.

#pragma once

#include <vector>

#include "bench/library/processes/cases.h"
#include "bench/targets/table.h"

namespace bench {

// Blocks, and ends the program on an error.
void CompareProcesses(const CaseChoice& choice, int rounds, engine::Duration length,
                      std::vector<Row>& rows);

}  // namespace bench
