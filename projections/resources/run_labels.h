// Names the labels that control a resource's adapters (docs/fleet/adapters.md).

#pragma once

#include <array>

namespace projections {

// While its value is `true`, runners leave the resource alone and nobody can delete it.
inline constexpr char kPausedLabel[] = "halo/paused";
// Its value is a time. A new one raises the generation, so every adapter works again.
inline constexpr char kRerunLabel[] = "halo/rerun";

// They are not part of the desired state, so `halo apply`, a revert and an undo keep them.
inline constexpr std::array<const char*, 2> kRunLabels = {kPausedLabel, kRerunLabel};

}  // namespace projections
