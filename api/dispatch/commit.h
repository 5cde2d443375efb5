// Commits a change from a thread that may block, such as that of a background task.

#pragma once

#include <functional>

#include "api/dispatch/caller.h"
#include "engine/committer.h"

namespace api {

// Runs as a Mutation does. An error writes nothing.
using Proposer = std::function<absl::StatusOr<engine::Proposal>(const engine::DecideContext&)>;

// Blocks until the committer has finished with `propose`. Fails with its error, or the store's.
absl::Status Commit(engine::Committer& committer, const Proposer& propose,
                    engine::Deadline deadline);

// Appends an audit entry that has no records. Blocks.
absl::Status CommitAudit(engine::Committer& committer, const engine::AuditDraft& entry,
                         engine::Deadline deadline);

// Returns an entry with the call's actor, address and request id.
engine::AuditDraft AuditDraftOf(const Call& call, std::string action, std::string target,
                                std::map<std::string, std::string> details = {});

}  // namespace api
