// Compares texts without regard to the case of ASCII letters.

#pragma once

#include <algorithm>
#include <string_view>

#include "engine/base/text.h"

namespace api {

inline bool EqualsIgnoreCase(std::string_view a, std::string_view b) {
  return std::ranges::equal(
      a, b, [](char x, char y) { return engine::LowerAscii(x) == engine::LowerAscii(y); });
}

}  // namespace api
