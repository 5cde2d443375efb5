// Fills a batch with the commands that wait. All three ways of a commit (engine/write/way.h) do so
// between choosing a view and sending the rows. These functions never block.

#pragma once

#include <absl/status/status.h>

#include "engine/write/batch.h"
#include "engine/write/commit_context.h"

namespace engine::inline libhalo {

// Returns why the audit cannot be continued from its tail in `state`, or Ok.
absl::Status AuditHealth(const CommitContext& context, const LockedState& state);

Batch NewBatch(const CommitContext& context, BatchPlan plan);

// Judges the commands in their order, until the batch is full or its time has ended. Leaves in
// `commands` those that belong to a later batch.
void JudgeAll(CommitContext& context, CommandQueue::Commands& commands, const View& view,
              const LockedState& state, Batch& batch);

}  // namespace engine::inline libhalo
