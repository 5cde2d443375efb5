// The pause between two attempts starts at `first` and doubles up to `longest`. If `first` is the
// longer of the two, every pause is `longest`.
//
// `Pause` is a duration, or a number in the caller's unit. Thread-safe; never blocks.

#pragma once

#include <algorithm>
#include <cstdint>

namespace engine::inline libhalo {

// Returns the pause that follows `last`, which is zero before the first one.
template <typename Pause>
constexpr Pause NextPause(Pause last, Pause first, Pause longest) {
  return std::min(std::max(first, 2 * last), longest);
}

// Returns the pause after `failures` attempts in a row have failed. Fewer than one count as one.
template <typename Pause>
constexpr Pause NthPause(std::int64_t failures, Pause first, Pause longest) {
  Pause pause = std::min(first, longest);
  for (; failures > 1 && pause < longest; --failures) {
    pause = NextPause(pause, first, longest);
  }
  return pause;
}

}  // namespace engine::inline libhalo
