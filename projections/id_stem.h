// The part of an id on which all its spellings agree. Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>

#include "engine/base/text.h"

namespace projections {

// Returns the id's ASCII letters, in lower case, and its digits. Projections do not know the
// canonical form of ids, so they index by this, and the caller compares the ids that it finds.
inline std::string StemOfId(std::string_view id) {
  std::string stem = engine::LowerCase(id);
  std::erase_if(stem, [](char c) { return !engine::IsDigit(c) && (c < 'a' || c > 'z'); });
  return stem;
}

}  // namespace projections
