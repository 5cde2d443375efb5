// The part `processes` of `./dev bench library`. bench/README.md gives the method.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "bench/library/processes/service.h"
#include "bench/targets/table.h"

namespace bench {

struct CaseChoice {
  std::vector<std::string> loads;   // If it is empty, all run, or only `own` if there are shapes.
  std::vector<Shape> shapes;        // If it is empty, each load has those of its targets.
  std::optional<bool> has_standby;  // If it is empty, each case runs without and with one.
  std::string other_worker;         // It may be empty.
};

// Applies --loads, --shapes, --standby or --against. Fails with kInvalidArgument.
absl::Status ApplyCaseFlag(const std::string& flag, const std::string& value, CaseChoice& choice);

// Blocks, and ends the program on an error.
void CompareProcesses(const CaseChoice& choice, int rounds, engine::Duration length,
                      std::vector<Row>& rows);

}  // namespace bench
