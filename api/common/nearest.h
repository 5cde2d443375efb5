// Finds the word that somebody may have meant. Thread-safe; never blocks.

#pragma once

#include <algorithm>
#include <cstddef>
#include <numeric>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/text.h"

namespace api {

// Returns how many letters have to be put in, taken out or changed to get from one to the other.
inline std::size_t EditDistance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 0; i < a.size(); ++i) {
    std::size_t diagonal = row[0];
    row[0] = i + 1;
    for (std::size_t j = 0; j < b.size(); ++j) {
      const std::size_t changed = diagonal + (a[i] == b[j] ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({row[j] + 1, row[j + 1] + 1, changed});
    }
  }
  return row.back();
}

// Returns "; did you mean `WORD`?" for the nearest known word, or an empty text if none is near.
// Case and dashes at the ends do not count. Two words are also near if one begins with the other.
inline std::string DidYouMean(std::string_view typed, const std::vector<std::string>& known) {
  constexpr std::size_t kLongest = 64;
  const std::string word = engine::LowerCase(engine::Trim(typed.substr(0, kLongest), "-"));
  const std::size_t limit = std::min(std::max<std::size_t>(2, word.size() / 3), word.size() / 2);
  std::string nearest;
  std::size_t least = limit + 2;
  for (const std::string& candidate : known) {
    const std::string other = engine::LowerCase(engine::Trim(candidate, "-"));
    const bool shares_start = std::min(word.size(), other.size()) >= 3 &&
                              (word.starts_with(other) || other.starts_with(word));
    std::size_t distance = EditDistance(word, other);
    if (distance == 2 && std::ranges::is_permutation(word, other)) {
      distance = 1;  // Two letters have changed places.
    }
    if (distance > limit) {
      distance = limit + (shares_start ? 1 : 2);
    }
    if (distance < least) {
      least = distance;
      nearest = candidate;
    }
  }
  return nearest.empty() ? "" : "; did you mean `" + nearest + "`?";
}

}  // namespace api
