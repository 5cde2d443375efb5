// The rules of deletions that wait for a kind's `deletion_delay` (docs/fleet/undo.md).
//
// Pure functions, like those of projections/resources/rules.h.

#pragma once

#include "projections/resources/rules.h"

namespace projections {

bool HasDelayedKind(const Registry& registry);

// Whether a kind has a delay or a deletion is scheduled.
bool HasDelays(const Registry& registry, const ResourcesImage& image);

// Returns the longest delay of an active resource, of those below it and of those that refer to
// any of them.
std::chrono::seconds DelayOf(const ResourceEntry& entry, const RuleContext& context);

// Returns what a schedule stores as its incarnation. It changes with each loss too, because one
// may open and close between two steps. It is 0 while no delay can run.
std::uint64_t DelayEpoch(std::uint64_t incarnation, const RuleContext& context);

// An undo deletes children before their owners, so they also wait for the owners' kinds.
std::chrono::seconds DelayInUndo(const ResourceEntry& entry, const RuleContext& context);

// Returns the record that schedules the deletion, and notes it in the footprint.
engine::RecordDraft DraftSchedule(const DeleteRequest& request, const ResourceEntry& entry,
                                  std::chrono::seconds delay, const RuleContext& context);

// Refuses what JudgeDelete would refuse once the deletions that are already scheduled are done.
Judgement JudgeSchedule(const DeleteRequest& request, const ResourceEntry& entry,
                        std::chrono::seconds delay, const RuleContext& context);

// Takes the next step of a scheduled deletion: starts its delay again, notes a refusal, or
// deletes. The proposal is empty if there is nothing to do yet. Without `has_served`, people have
// had too little time for an undo since an outage, and the deletion is not due.
Judgement JudgeScheduled(const ResourceEntry& entry, DelayStart now, const RuleContext& context,
                         bool has_served = true);

// Returns the nearest owner whose deletion is scheduled, or null.
const ResourceEntry* FindScheduledOwner(const ResourceEntry& entry, const RuleContext& context);

}  // namespace projections
