// Names the labels that control a resource's adapters (docs/fleet/adapters.md).

#pragma once

#include <array>

#include "projections/resources/names.h"

namespace projections {

// While its value is `true`, runners leave the resource alone and nobody can delete it. Only a
// resume takes that value away.
inline constexpr char kPausedLabel[] = "halo/paused";
// Its value is a time. A new one raises the generation, so every adapter works again.
inline constexpr char kRerunLabel[] = "halo/rerun";

// They are not part of the desired state, so `halo apply`, a revert and an undo keep them.
inline constexpr std::array<const char*, 2> kRunLabels = {kPausedLabel, kRerunLabel};

inline bool HasPause(const Labels& labels) {
  const auto found = labels.find(kPausedLabel);
  return found != labels.end() && found->second == "true";
}

}  // namespace projections
