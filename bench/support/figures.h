// Medians, and numbers as the tables show them. Pure functions.

#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <string>
#include <vector>

#include <absl/strings/str_format.h>

namespace bench {

// REQUIRES: there is a value.
inline double Median(std::vector<double> values) {
  std::ranges::sort(values);
  return (values[(values.size() - 1) / 2] + values[values.size() / 2]) / 2;
}

inline std::string WithCommas(std::size_t n) {
  return n < 1000 ? std::to_string(n) : absl::StrFormat("%s,%03d", WithCommas(n / 1000), n % 1000);
}

// Keeps three significant digits.
inline std::string Rounded(double value) {
  if (value < 100) {
    return absl::StrFormat("%.3g", value);
  }
  const double unit = std::pow(10, std::floor(std::log10(value)) - 2);
  return WithCommas(static_cast<std::size_t>(std::round(value / unit) * unit));
}

inline std::string TimeText(double micros) {
  if (micros < 1e3) {
    return Rounded(micros) + " µs";
  }
  return micros < 1e6 ? Rounded(micros / 1e3) + " ms" : Rounded(micros / 1e6) + " s";
}

}  // namespace bench
