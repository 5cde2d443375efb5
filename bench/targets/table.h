// The table that `./dev bench` prints. Pure functions.

#pragma once

#include <optional>
#include <string>
#include <vector>

namespace bench {

// Rates are per second, and more is better. Times are in microseconds; of them and of counts, less
// is better.
enum class Measure { kRate, kTime, kCount };

// A rate must reach this share of that of another build, such as the preceding release.
inline constexpr double kMustOfOtherBuild = 0.9;

// Halo and its baseline, measured one right after the other.
struct Round {
  double halo = 0;
  double baseline = 0;
  std::optional<double> other_build = {};
};

struct Target {
  std::string work;
  std::string baseline;
  Measure measure = Measure::kRate;
  // Bounds on Halo's figure divided by the baseline's. A row without a must only informs.
  std::optional<double> must = {};
  std::optional<double> aim = {};
};

// REQUIRES for all functions: every row has a round.
struct Row {
  Target target;
  std::vector<Round> rounds;
};

// Judges the median of the rounds' ratios.
bool MissesMust(const Row& row);
// Returns the rows that measured another build, with that build as their baseline. They miss their
// must if Halo's rate is more than a tenth lower.
std::vector<Row> AgainstOtherBuild(const std::vector<Row>& rows);
std::string TableOf(const std::vector<Row>& rows);

}  // namespace bench
