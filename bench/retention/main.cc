// A simulated year of a fleet with all four retentions at 30 days, and the same year without them.
// Prints a table and draws a plot. Exits with 1 unless memory and disk stay flat with retention.
//
// The machines join over the first 90 days and enroll again every 90 days. With each enrollment a
// request is decided, and each device reports once a week. The store is a data directory in this
// process, whose clock steps a day at a time. The program drafts the records itself, without HTTP
// and without snapshots. The committer, the projections, the writer of sightings, the sweep, the
// cut and compaction are the server's; the last three run once a day.
//
//   BENCH_PLOT=FILE       where the plot goes (retention_bench.svg beside the program)
//   HALO_BENCH_DEVICES=N  the number of machines (10,000)

#include <algorithm>
#include <cmath>
#include <iostream>
#include <span>

#include <absl/strings/str_format.h>

#include "bench/retention/year.h"
#include "bench/support/plot.h"
#include "bench/support/size.h"
#include "engine/base/logging.h"

namespace bench {
namespace {

using Year = std::vector<DayOfFleet>;
using Figure = double DayOfFleet::*;

// The first device expires on day 90, is removed on day 120, and is compacted on day 150.
constexpr std::size_t kSteadyDay = 180;
constexpr double kMostGrowth = 0.05;

// Compares the highest value of the last 30 days with that of the 30 days up to kSteadyDay.
double GrowthOf(const Year& year, Figure figure) {
  const auto highest = [&](std::size_t end) {
    return std::ranges::max(std::span(year).subspan(end - 30, 30), {}, figure).*figure;
  };
  return highest(year.size()) / highest(kSteadyDay) - 1;
}

std::string YearPanel(double left, const char* title, Figure figure, const Year& kept,
                      const Year& control) {
  constexpr double kWidth = 330;
  constexpr double kBottom = 290;
  constexpr double kHeight = 220;
  const double most = std::max(std::ranges::max(control, {}, figure).*figure, 1.0);
  const double unit = std::pow(10, std::floor(std::log10(most / 2)));
  const double step = unit * (most / unit > 10 ? 5 : most / unit > 5 ? 2 : 1);
  const int lines = static_cast<int>(std::ceil(most / step));
  const auto x = [&](std::size_t day) { return left + kWidth * static_cast<double>(day) / 365; };
  const auto y = [&](double value) { return kBottom - kHeight * value / (step * lines); };
  std::string svg =
      absl::StrFormat("<text x='%.0f' y='54' font-weight='bold'>%s</text>\n", left, title);
  for (int line = 0; line <= lines; ++line) {
    svg += absl::StrFormat(
        "<path d='M%.0f %.1fh%.0f' stroke='#ddd'/>"
        "<text x='%.0f' y='%.1f' text-anchor='end'>%g</text>\n",
        left, y(line * step), kWidth, left - 6, y(line * step) + 4, line * step);
  }
  for (std::size_t day = 0; day <= 360; day += 90) {
    svg += absl::StrFormat("<text x='%.0f' y='%.0f' text-anchor='middle'>%s%d</text>\n", x(day),
                           kBottom + 18, day == 0 ? "day " : "", day);
  }
  for (const Year* year : {&control, &kept}) {
    const char* const colour = year == &kept ? "#1f6fb2" : "#b5541c";
    svg += absl::StrFormat("<polyline fill='none' stroke='%s' stroke-width='2' points='", colour);
    for (std::size_t day = 0; day < year->size(); ++day) {
      svg += absl::StrFormat("%.1f,%.1f ", x(day + 1), y((*year)[day].*figure));
    }
    svg += absl::StrFormat("'/>\n<text x='%.0f' y='%.0f' fill='%s'>%s: %.0f</text>\n", x(365) + 6,
                           y(year->back().*figure) + 4, colour, year == &kept ? "with" : "without",
                           year->back().*figure);
  }
  return svg;
}

std::string YearPlot(int devices, const Year& kept, const Year& control) {
  return absl::StrFormat(
      "<svg xmlns='http://www.w3.org/2000/svg' width='960' height='325' font-family='sans-serif' "
      "font-size='13'>\n<rect width='960' height='325' fill='white'/>\n<text x='50' y='24' "
      "font-size='15'>%d devices that enroll again every 90 days, with and without a retention of "
      "30 days</text>\n%s%s</svg>\n",
      devices, YearPanel(50, "Heap in use, MiB", &DayOfFleet::heap_mib, kept, control),
      YearPanel(525, "Data directory, MiB", &DayOfFleet::disk_mib, kept, control));
}

void PrintYear(const char* name, const Year& year) {
  for (const std::size_t day : {std::size_t{90}, kSteadyDay, std::size_t{270}, year.size()}) {
    const DayOfFleet& at = year[day - 1];
    std::cout << absl::StrFormat("| %s | %d | %d | %d | %.1f | %.1f |\n", name, day, at.devices,
                                 at.audit_entries, at.heap_mib, at.disk_mib);
  }
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  using bench::DayOfFleet;
  if (argc > 1) {
    std::cerr << "error: the retention benchmark takes no flags\n";
    return 2;
  }
  engine::SetLogLevel(engine::Severity::kWarning);
  const int devices = bench::TakeSize("HALO_BENCH_DEVICES", 10'000);
  constexpr std::chrono::days kAge(30);
  const bench::Year kept = bench::SimulateYear(devices, {kAge, kAge, kAge, kAge});
  const bench::Year control = bench::SimulateYear(devices, {});
  std::cout << "| retention | day | devices | audit entries | heap, MiB | disk, MiB |\n"
               "| --- | --- | --- | --- | --- | --- |\n";
  bench::PrintYear("30 days", kept);
  bench::PrintYear("none", control);
  bool is_flat = true;
  for (const auto& [name, figure] :
       {std::pair{"heap", &DayOfFleet::heap_mib}, {"disk", &DayOfFleet::disk_mib}}) {
    const double growth = bench::GrowthOf(kept, figure);
    std::cout << absl::StrFormat("%s after day %d: %+.1f%% with retention, %+.1f%% without\n", name,
                                 bench::kSteadyDay, 100 * growth,
                                 100 * bench::GrowthOf(control, figure));
    is_flat = is_flat && growth <= bench::kMostGrowth;
  }
  return bench::SavePlot(bench::YearPlot(devices, kept, control), argv[0]) && is_flat ? 0 : 1;
}
