// Holds the results of the growth benchmark, judges them and formats them. Pure functions.

#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace bench {

struct Point {
  std::size_t size = 0;
  double micros = 0;
  double megabytes = 0;  // Resident, of all server processes.
  std::optional<double> catch_ups_per_second = {};
};

// REQUIRES everywhere: at least two points, ascending by size, and no size below 2.
struct Series {
  std::string what_grows;
  std::string what_is_timed;
  std::vector<Point> points;
};

// Whether time or memory outgrows n log n from the first point to the last.
bool GrowsTooFast(const Series& series);

std::string GrowthTable(const std::vector<Series>& all);
// Has a background of its own, which suits light and dark pages.
std::string GrowthPlot(const std::vector<Series>& all);

}  // namespace bench
