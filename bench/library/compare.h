// Interleaves the rounds of one comparison.

#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <absl/functional/function_ref.h>

#include "bench/targets/table.h"

namespace bench {

struct Contender {
  std::string name;
  std::function<double()> measure;
  // If either is set, these replace the target's in this contender's row.
  std::optional<double> must = {};
  std::optional<double> aim = {};
};

// Calls `measure` with each contender's index in every round, and with a different one first.
void MeasureInTurns(int rounds, std::size_t contenders,
                    absl::FunctionRef<void(std::size_t)> measure);

// Measures all in that way. Adds a row for each but the first, which is Halo.
void Compare(int rounds, const Target& target, const std::vector<Contender>& contenders,
             std::vector<Row>& rows);

}  // namespace bench
