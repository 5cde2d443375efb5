// Commits a change from a thread that may block, such as that of a background task.

#pragma once

#include <functional>
#include <optional>

#include "api/access/caller.h"
#include "api/http/response.h"
#include "engine/write/committer.h"
#include "engine/write/fenced.h"

namespace api {

// Runs as a Mutation does. An error writes nothing.
using Proposer = std::function<absl::StatusOr<engine::Proposal>(const engine::DecideContext&)>;

// Blocks until the committer has finished with `propose`. Fails with its error, or with the
// store's, which is kUnknown if it may have committed.
absl::Status Commit(engine::Committer& committer, const Proposer& propose,
                    engine::Deadline deadline);

// A step is one transaction of a route that commits several times.
struct StepDecision {
  std::optional<Response> response = {};  // Without one, the route goes on.
  engine::Proposal proposal = {};
};
using CommitStep = std::function<absl::StatusOr<StepDecision>(const engine::DecideContext&)>;
using StepResult = absl::StatusOr<std::optional<Response>>;

// Runs `step` as Commit does, and returns its response. If `key` has an answer, that is returned
// and the step is not run. Otherwise a step that writes must give the response that the key keeps.
StepResult RunStep(engine::Committer& committer, const CommitStep& step, engine::Deadline deadline,
                   std::optional<engine::RetryKey> key = {});

// Works like RunStep in the term of a lease. Fails as engine::IsFenced if that has ended.
using FencedStep = std::function<absl::StatusOr<StepDecision>(const engine::DecideContext&,
                                                              const engine::InTerm&)>;
StepResult RunFencedStep(engine::Committer& committer, const engine::Fence& fence,
                         const FencedStep& step, engine::Deadline deadline,
                         std::optional<engine::RetryKey> key);

// Appends an audit entry that has no records. Blocks.
absl::Status CommitAudit(engine::Committer& committer, const engine::AuditDraft& entry,
                         engine::Deadline deadline);

// Returns an entry with the call's actor, address, request id and reason.
engine::AuditDraft AuditDraftOf(const Call& call, std::string action, std::string target,
                                std::map<std::string, std::string> details = {});

}  // namespace api
