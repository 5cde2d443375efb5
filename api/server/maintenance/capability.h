// Background work on the store: compaction, checkpoints, removal of expired rows, and a check of
// its clock.

#pragma once

#include "api/dispatch/host.h"
#include "engine/compaction/compaction.h"
#include "schemas/streams.h"

namespace api {

struct MaintenanceCapability {
  engine::CompactionOptions compaction = {.retentions =
                                              engine::DefaultRetentions(schemas::Streams())};
  std::optional<engine::Timestamp> confirmed_time = {};
  engine::CheckpointOptions checkpoints = {};

  std::vector<Flag> Flags();
  void Install(Host& host) const;
};

// Adds nothing until the skew has been measured.
void AddClockSkew(const engine::ClockSkew& skew, Samples& samples);

}  // namespace api
