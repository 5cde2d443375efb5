// Interleaves the rounds of one comparison.

#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "bench/targets/table.h"

namespace bench {

struct Contender {
  std::string name;
  std::function<double()> measure;
  // If either is set, these replace the target's in this contender's row.
  std::optional<double> must = {};
  std::optional<double> aim = {};
};

// Measures all in every round, with a different one first. Adds a row for each but the first,
// which is Halo.
void Compare(int rounds, const Target& target, const std::vector<Contender>& contenders,
             std::vector<Row>& rows);

}  // namespace bench
