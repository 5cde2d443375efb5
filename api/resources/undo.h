// POST /api/v1/undo: takes back what one actor did to resources in a span of time
// (docs/fleet/undo.md).
//
// undo_plan.cc reads the journal, undo_order.cc orders the steps, and undo.cc commits them.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/dispatch/host.h"
#include "api/resources/routes.h"
#include "projections/resources/rollback.h"

namespace api {

void InstallUndo(Host& host, const ResourceApi& api);

// Whose changes are taken back. Both transactions are inside the span.
struct UndoSpan {
  std::string actor;
  engine::Tx first = engine::Tx::kBeforeFirst;
  engine::Tx last = engine::Tx::kBeforeFirst;
  projections::TenantScope tenant = projections::TenantScope::All();
};

// A resource that stays as it is.
struct UndoConflict {
  engine::Payload state;  // Any verified state of it.
  std::string why;
  bool is_lost = false;  // It was active before the span, and stays deleted.
};

struct UndoFindings {
  // Each leads to the state before the actor's first change in the span.
  std::vector<projections::RollbackStep> steps;
  std::vector<UndoConflict> conflicts;
};

// Reads the stream from the span's start up to `view`. Resources that already are as before, and
// those that the tenant cannot see, are left out, except for children that went with their owner.
//
// Blocks. Fails with kOutOfRange if compaction has reached the span, with kInvalidArgument if the
// span has too many resources, and as the journal does.
absl::StatusOr<UndoFindings> FindUndoSteps(engine::Journal& journal, const engine::View& view,
                                           const UndoSpan& span, engine::Deadline deadline);

// A replacement has the name of a resource that was deleted in the span. This keeps each one, with
// its descendants, unless that original returns. `checks` has one check for each step.
void KeepReplacements(const std::vector<projections::RollbackStep>& steps,
                      const std::vector<UndoConflict>& conflicts,
                      const projections::ResourcesImage& image,
                      const projections::TenantScope& tenant,
                      std::vector<projections::RollbackCheck>& checks);

// Says why a replacement of `original` stays.
std::string WhyReplacementStays(const schemas::Resource& original,
                                const projections::TenantScope& tenant);

// The steps of a group need each other, so they share a transaction. A wave's groups need only
// earlier waves.
using UndoGroup = std::vector<std::size_t>;
using UndoWave = std::vector<UndoGroup>;

struct UndoOrder {
  std::vector<UndoWave> waves;
  // For each step that is in no wave: itself if it has an obstacle, or else a step that it needs
  // or makes room for.
  std::vector<std::optional<std::size_t>> blocked_by;
};

// Takes time in proportion to the steps and their needs. Never blocks.
UndoOrder OrderUndo(const std::vector<projections::RollbackCheck>& checks);

}  // namespace api
