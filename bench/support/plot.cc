#include "bench/support/plot.h"

#include "bench/support/figures.h"

namespace bench {
namespace {

std::string DrawPanel(double left, int days_per_tick, const PlotPanel& panel) {
  constexpr double kWidth = 330;
  constexpr double kBottom = 290;
  constexpr double kHeight = 220;
  const double days = panel.lines.front().points.back().first;
  double most = 1;
  for (const PlotLine& line : panel.lines) {
    for (const auto& [day, value] : line.points) {
      most = std::max(most, value);
    }
  }
  const double unit = std::pow(10, std::floor(std::log10(most / 2)));
  const double step = unit * (most / unit > 10 ? 5 : most / unit > 5 ? 2 : 1);
  const int ticks = static_cast<int>(std::ceil(most / step));
  const auto x = [&](double day) { return left + kWidth * day / days; };
  const auto y = [&](double value) { return kBottom - kHeight * value / (step * ticks); };
  std::string svg =
      absl::StrFormat("<text x='%.0f' y='54' font-weight='bold'>%s</text>\n", left, panel.title);
  for (int tick = 0; tick <= ticks; ++tick) {
    svg += absl::StrFormat(
        "<path d='M%.0f %.1fh%.0f' stroke='#ddd'/>"
        "<text x='%.0f' y='%.1f' text-anchor='end'>%g</text>\n",
        left, y(tick * step), kWidth, left - 6, y(tick * step) + 4, tick * step);
  }
  for (int day = 0; day <= days; day += days_per_tick) {
    svg += absl::StrFormat("<text x='%.0f' y='%.0f' text-anchor='middle'>%s%d</text>\n", x(day),
                           kBottom + 18, day == 0 ? "day " : "", day);
  }
  for (const PlotLine& line : panel.lines) {
    const char* const colour = &line == &panel.lines.back() ? "#1f6fb2" : "#b5541c";
    svg += absl::StrFormat("<polyline fill='none' stroke='%s' stroke-width='2' points='", colour);
    for (const auto& [day, value] : line.points) {
      svg += absl::StrFormat("%.1f,%.1f ", x(day), y(value));
    }
    const double last = line.points.back().second;
    svg += absl::StrFormat("'/>\n<text x='%.0f' y='%.0f' fill='%s'>%s%s</text>\n", x(days) + 6,
                           y(last) + 4, colour, line.label, Rounded(last));
  }
  return svg;
}

}  // namespace

std::string PlotOverDays(const std::string& title, int days_per_tick,
                         const std::vector<PlotPanel>& panels) {
  constexpr int kPanelWidth = 480;
  std::string svg = absl::StrFormat(
      "<svg xmlns='http://www.w3.org/2000/svg' width='%1$d' height='325' font-family='sans-serif' "
      "font-size='13'>\n<rect width='%1$d' height='325' fill='white'/>\n<text x='50' y='24' "
      "font-size='15'>%2$s</text>\n",
      kPanelWidth * panels.size(), title);
  double left = 50;
  for (const PlotPanel& panel : panels) {
    svg += DrawPanel(left, days_per_tick, panel);
    left += kPanelWidth;
  }
  return svg + "</svg>\n";
}

}  // namespace bench
