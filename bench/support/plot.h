// Saves a benchmark's plot.

#pragma once

#include <cstdlib>
#include <fstream>
#include <iostream>
#include <string>

namespace bench {

// Writes it to the file that BENCH_PLOT names, or beside the program, and says where.
inline bool SavePlot(const std::string& svg, const std::string& program) {
  const char* const wanted = std::getenv("BENCH_PLOT");
  const std::string path = wanted != nullptr ? wanted : program + ".svg";
  const bool written = (std::ofstream(path) << svg).flush().good();
  std::cerr << (written ? "\nThe plot is in " : "\nCannot write the plot to ") << path << "\n";
  return written;
}

}  // namespace bench
