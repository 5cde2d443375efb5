// Reads the records that follow a checkpoint.

#pragma once

#include "engine/store/core.h"

namespace engine::inline libhalo {

// Sorts the streams by their numbers. Fails with kInvalidArgument unless they can be followed
// together from `after`.
absl::Status CheckSubscribed(const StoreCore& core, std::vector<Stream>& streams,
                             const MergedCheckpoint& after = {});

// Returns the next page, up to where `view` has the streams. The digests prove that it continues
// `after`. Tries once, and fails as Subscription::Next does. REQUIRES: CheckSubscribed has passed.
absl::StatusOr<std::vector<Record>> ReadPage(StoreCore& core, const View& view,
                                             const std::vector<Stream>& streams,
                                             const MergedCheckpoint& after, Deadline deadline);

MergedCheckpoint CheckpointOfOne(const Stream& stream, Checkpoint after);

}  // namespace engine::inline libhalo
