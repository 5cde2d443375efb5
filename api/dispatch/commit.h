// Commits a change that no route makes, such as that of a background task.

#pragma once

#include <functional>

#include "engine/committer.h"

namespace api {

// Runs as a Mutation does. An error writes nothing.
using Proposer = std::function<absl::StatusOr<engine::Proposal>(const engine::DecideContext&)>;

// Blocks until the committer has finished with `propose`. Fails with its error, or the store's.
absl::Status Commit(engine::Committer& committer, const Proposer& propose,
                    engine::Deadline deadline);

}  // namespace api
