// The writes that move a job's checkpoint, in whichever process that job runs. A program makes them
// through Store, and an operator through OperatorStore. They block, and fail as a write does.

#pragma once

#include "engine/store/jobs/stored_checkpoint.h"

namespace engine::inline libhalo {

// RemoveJob is the last holder of a removed job's lease.
inline constexpr char kRemoverOfJob[] = "remove-job";

// Works as Store::SkipEvent in the only stream of `stored`, and returns the checkpoint before the
// event. The caller has read the job's checkpoint `before`, and the record `next` that follows it,
// or null.
absl::StatusOr<Checkpoint> CommitSkip(StoreCore& core, const StoredCheckpoint& stored,
                                      Checkpoint before, const Record* next, Position event);

// Works as Store::RetryParked.
absl::StatusOr<std::uint64_t> CommitRetry(StoreCore& core, const StoredCheckpoint& stored);

// Returns the checkpoint that it has replaced.
absl::StatusOr<MergedCheckpoint> CommitReset(StoreCore& core, const StoredCheckpoint& stored,
                                             const MergedCheckpoint& after);

}  // namespace engine::inline libhalo
