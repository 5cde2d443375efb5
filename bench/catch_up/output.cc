#include "bench/catch_up/output.h"

#include <algorithm>
#include <cmath>

#include <absl/strings/str_format.h>

namespace bench {
namespace {

constexpr int kLabelWidth = 220;
constexpr int kPanelWidth = 350;
constexpr int kRowHeight = 24;
constexpr char kHaloColor[] = "#0969da";
constexpr char kFloorColor[] = "#bc4c00";

std::string Cells(const LoopSummary& times) {
  const int digits = times.p50_us < 1000 ? 3 : 1;
  return absl::StrFormat("%.*f | %.*f | %.*f", digits, times.p50_us / 1000, digits,
                         times.p99_us / 1000, digits, times.max_us / 1000);
}

// The axis is logarithmic, from 0.01 ms to 1 s.
double AxisX(double micros) {
  return 60 * std::clamp(std::log10(micros) - 1, 0.0, 5.4);
}

std::string Label(double x, int y, const std::string& text, const char* attributes = "") {
  return absl::StrFormat("<text x='%.0f' y='%d' %s>%s</text>\n", x, y, attributes, text);
}

std::string Whisker(const LoopSummary& times, int y, const char* color) {
  return absl::StrFormat(
      "<g stroke='%1$s' fill='%1$s'><circle cx='%3$.1f' cy='%2$d' r='3.5'/>"
      "<path d='M%3$.1f %2$dH%4$.1f' stroke-width='3'/><path d='M%4$.1f %2$dH%5$.1f'/></g>\n",
      color, y, AxisX(times.p50_us), AxisX(times.p99_us), AxisX(times.max_us));
}

std::vector<std::string> Distinct(const std::vector<CaseResult>& results,
                                  std::string CaseResult::* field) {
  std::vector<std::string> values;
  for (const CaseResult& result : results) {
    if (std::ranges::count(values, result.*field) == 0) {
      values.push_back(result.*field);
    }
  }
  return values;
}

}  // namespace

std::string MarkdownTable(const std::vector<CaseResult>& results) {
  std::string text;
  for (const std::string& setting : Distinct(results, &CaseResult::setting)) {
    text += "\n**" + setting +
            "** (times in ms)\n\n"
            "| case | p50 | p99 | max | floor p50 | floor p99 | floor max | p50 / floor "
            "| queries (statements) per read | samples | floor samples |\n"
            "| --- | --: | --: | --: | --: | --: | --: | --: | --: | --: | --: |\n";
    for (const CaseResult& row : results) {
      if (row.setting == setting) {
        text +=
            absl::StrFormat("| %s | %s | %s | %.1f | %s | %d | %d |\n", row.name, Cells(row.halo),
                            Cells(row.floor), row.halo.p50_us / row.floor.p50_us,
                            row.queries_per_read, row.halo.samples, row.floor.samples);
      }
    }
  }
  return text;
}

std::string SvgPlot(const std::vector<CaseResult>& results) {
  const auto settings = Distinct(results, &CaseResult::setting);
  const auto names = Distinct(results, &CaseResult::name);
  const int height = static_cast<int>(names.size()) * kRowHeight;
  const std::size_t pitch = names.size() * kRowHeight + 64;
  std::string svg = absl::StrFormat(
      "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %d %d' font-family='sans-serif' "
      "font-size='12' fill='#1f2328'>\n<rect width='100%%' height='100%%' rx='6' fill='#fff'/>\n"
      "<text x='16' y='26' font-size='16'>Catch-up latency: <tspan fill='%s'>Halo (upper)</tspan> "
      "and <tspan fill='%s'>the bare tail query (lower)</tspan></text>\n",
      kLabelWidth + 2 * kPanelWidth, 60 + (settings.size() + 1) / 2 * pitch, kHaloColor,
      kFloorColor);
  svg += Label(16, 46, "Milliseconds, log scale. Dot: p50. Thick line: to p99. Thin line: to max.");
  for (std::size_t panel = 0; panel < settings.size(); ++panel) {
    svg += absl::StrFormat("<g transform='translate(%d %d)'>\n",
                           kLabelWidth + panel % 2 * kPanelWidth, 90 + panel / 2 * pitch);
    svg += Label(0, -10, settings[panel], "font-weight='bold'");
    for (const double ms : {0.01, 0.1, 1.0, 10.0, 100.0, 1000.0}) {
      svg += absl::StrFormat("<path d='M%.0f 0v%d' stroke='#d0d7de'/>", AxisX(ms * 1000), height);
      svg +=
          Label(AxisX(ms * 1000), height + 16, absl::StrFormat("%g", ms), "text-anchor='middle'");
    }
    for (const CaseResult& row : results) {
      if (row.setting == settings[panel]) {
        const int y =
            static_cast<int>(std::ranges::find(names, row.name) - names.begin()) * kRowHeight;
        svg += absl::StrFormat("<path d='M0 %dH%.0f' stroke='#e6eaef'/>", y, AxisX(1e6));
        svg += panel % 2 == 0 ? Label(-12, y + 16, row.name, "text-anchor='end'") : "";
        svg += Whisker(row.halo, y + 8, kHaloColor) + Whisker(row.floor, y + 17, kFloorColor);
      }
    }
    svg += "</g>\n";
  }
  return svg + "</svg>\n";
}

}  // namespace bench
