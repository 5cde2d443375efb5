// Finds a program's jobs in what its store has of them: leases, checkpoints, pauses and errors.

#pragma once

#include "engine/backend/activity.h"
#include "engine/state/view.h"
#include "engine/store/operator_store.h"

namespace engine::inline libhalo {

// Works as ListJobs. `view` has CheckpointTable().
absl::StatusOr<std::vector<StoredJob>> FindStoredJobs(Engine& engine, const View& view,
                                                      Activity activity, Deadline deadline);

}  // namespace engine::inline libhalo
