// Reads the records that follow a checkpoint.

#pragma once

#include "engine/store/core.h"

namespace engine {

// Returns the next page, up to where `view` has the stream. The digests prove that it continues
// `after`. Tries once, and fails as Subscription::Next does.
absl::StatusOr<std::vector<Record>> ReadPage(Journal& journal, const View& view,
                                             const Stream& stream, Checkpoint after,
                                             Deadline deadline);

}  // namespace engine
