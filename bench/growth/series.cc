#include "bench/growth/series.h"

#include <algorithm>
#include <cmath>

#include <absl/strings/str_format.h>

#include "bench/support/figures.h"

namespace bench {
namespace {

constexpr int kPanelPitch = 190;
constexpr double kAxisWidth = 130;
constexpr double kAxisHeight = 130;

// By how much n log n has grown from the first point to this one.
double Allowed(const Series& series, const Point& point) {
  const auto n_log_n = [](std::size_t n) { return static_cast<double>(n) * std::log2(n); };
  return n_log_n(point.size) / n_log_n(series.points.front().size);
}

std::string FigureText(const Point& point, double Point::* figure) {
  return figure == &Point::micros ? TimeText(point.micros) : Rounded(point.megabytes) + " MB";
}

// Both axes are logarithmic. The vertical one ends where n log n would.
std::string Panel(const Series& series, double Point::* figure) {
  const Point& first = series.points.front();
  const Point& last = series.points.back();
  const double least = std::ranges::min(series.points, {}, figure).*figure;
  const double most = std::max(std::ranges::max(series.points, {}, figure).*figure,
                               first.*figure * Allowed(series, last));
  const auto y_of = [&](double value) {
    return kAxisHeight - 8 - (kAxisHeight - 8) * std::log(value / least) / std::log(most / least);
  };
  std::string bound;
  std::string line;
  std::string marks;
  for (const Point& point : series.points) {
    const double x = kAxisWidth * (std::log(point.size) - std::log(first.size)) /
                     (std::log(last.size) - std::log(first.size));
    const double y = y_of(point.*figure);
    bound += absl::StrFormat("%.1f,%.1f ", x, y_of(first.*figure * Allowed(series, point)));
    line += absl::StrFormat("%.1f,%.1f ", x, y);
    marks += absl::StrFormat(
        "<circle cx='%1$.1f' cy='%2$.1f' r='3' fill='#0969da'/>"
        "<text x='%1$.1f' y='%3$.1f' dx='13' fill='#0969da' font-size='10'>%4$s</text>"
        "<text x='%1$.1f' y='%5$.0f'>%6$s</text>\n",
        x, y, y + 15, FigureText(point, figure), kAxisHeight + 30, WithCommas(point.size));
  }
  return absl::StrFormat(
      "<path d='M0 %.0fh%.0f' stroke='#d0d7de'/>"
      "<polyline points='%s' fill='none' stroke='#8c959f' stroke-dasharray='4 3'/>"
      "<polyline points='%s' fill='none' stroke='#0969da' stroke-width='2'/>\n%s",
      kAxisHeight + 16, kAxisWidth, bound, line, marks);
}

}  // namespace

bool GrowsTooFast(const Series& series) {
  const Point& first = series.points.front();
  const Point& last = series.points.back();
  return std::max(last.micros / first.micros, last.megabytes / first.megabytes) >
         Allowed(series, last);
}

std::string GrowthTable(const std::vector<Series>& all) {
  std::string text =
      "| what grows | what is timed | size | time | memory | catch-ups | within n log n |\n"
      "| --- | --- | --: | --: | --: | --: | --- |\n";
  for (const Series& series : all) {
    for (const Point& point : series.points) {
      const bool is_first = &point == &series.points.front();
      const char* const verdict = GrowsTooFast(series) ? "NO" : "yes";
      text += absl::StrFormat(
          "| %s | %s | %s | %s | %s | %s | %s |\n", is_first ? series.what_grows : "",
          is_first ? series.what_is_timed : "", WithCommas(point.size),
          FigureText(point, &Point::micros), FigureText(point, &Point::megabytes),
          point.catch_ups_per_second ? Rounded(*point.catch_ups_per_second) + "/s" : "",
          is_first ? verdict : "");
    }
  }
  return text;
}

std::string GrowthPlot(const std::vector<Series>& all) {
  std::string svg = absl::StrFormat(
      "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %d 490' font-family='sans-serif' "
      "font-size='11' fill='#1f2328' text-anchor='middle'>\n"
      "<rect width='100%%' height='100%%' rx='6' fill='#fff'/>\n"
      "<text x='16' y='26' font-size='15' text-anchor='start'>Growth of time (upper) and memory "
      "(lower). The axes are logarithmic, and the dashed line is n log n.</text>\n",
      20 + all.size() * kPanelPitch);
  for (std::size_t i = 0; i < all.size(); ++i) {
    svg += absl::StrFormat(
        "<g transform='translate(%1$d 100)'>\n"
        "<text x='%2$.0f' y='-38' font-weight='bold' font-size='13'>%3$s</text>"
        "<text x='%2$.0f' y='-20'>%4$s</text>\n%5$s"
        "<g transform='translate(0 210)'><text x='%2$.0f' y='-14'>resident memory</text>\n%6$s"
        "</g></g>\n",
        40 + i * kPanelPitch, kAxisWidth / 2, all[i].what_grows, all[i].what_is_timed,
        Panel(all[i], &Point::micros), Panel(all[i], &Point::megabytes));
  }
  return svg + "</svg>\n";
}

}  // namespace bench
