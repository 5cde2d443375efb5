// Finds out whether the upgrade to this release is finished, and what it waits for. Thread-safe.

#pragma once

#include "api/common/json.h"
#include "api/dispatch/store.h"

namespace api {

// Returns false also while the lineage cannot be read. Never blocks.
bool IsUpgradeUnfinished(Store& store);

struct UpgradeWait {
  const char* kind;
  std::string message;
};

// These two block on the store, and change nothing.
absl::StatusOr<std::vector<UpgradeWait>> FindUpgradeWaits(Store& store, const engine::Pulse& pulse,
                                                          engine::Deadline deadline);
absl::StatusOr<JsonObject> ReadUpgradeStatus(Store& store, engine::Deadline deadline);

}  // namespace api
