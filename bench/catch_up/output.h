// Formats the results of the catch-up benchmark. Pure functions.

#pragma once

#include "bench/support/loop.h"

namespace bench {

struct CaseResult {
  std::string setting;  // The history's size and the route.
  std::string name;
  LoopSummary halo;
  LoopSummary floor;
  std::string queries_per_read;
};

std::string MarkdownTable(const std::vector<CaseResult>& results);
// Draws one panel per setting, on a background of its own that suits light and dark pages.
std::string SvgPlot(const std::vector<CaseResult>& results);

}  // namespace bench
