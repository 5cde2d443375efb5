#include "api/resources/rollback_plan.h"

#include <utility>

#include "api/resources/change_text.h"
#include "api/resources/changes.h"
#include "api/resources/spec_check.h"
#include "engine/backend/stream_walk.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "schemas/streams.h"

namespace api {
namespace {

absl::Status PlanHasOtherHistory() {
  return absl::UnavailableError("the history changed since the earlier states were read");
}

}  // namespace

RollbackPlan::RollbackPlan(const ResourceApi& api, const engine::View& view,
                           std::vector<projections::RollbackStep> steps)
    : store_(api.store), steps_(std::move(steps)), reached_(ResourcesHead(view)) {
  for (projections::RollbackStep& step : steps_) {
    by_id_[step.id] = &step;
  }
}

void RollbackPlan::CheckSpecs(const SpecSchemas& schemas,
                              const projections::ResourcesImage& image) {
  for (projections::RollbackStep& step : steps_) {
    if (GUARD_AGAINST("undo.changed-spec", step.changes_spec)) {
      const auto refusal = AdmitEarlierSpec(schemas, step.earlier, SpecOf(image.Find(step.id)));
      step.invalid_spec = refusal ? refusal->detail : "";
    }
  }
}

absl::Status RollbackPlan::CatchUp(engine::Deadline deadline) {
  const engine::Position last = ResourcesHead(*store_.main().Last()).position;
  return engine::ReadRowsAfter(store_.journal(), schemas::kResourcesStream, reached_.position, last,
                               deadline, [this](const engine::Record& row) -> absl::StatusOr<bool> {
                                 RETURN_IF_ERROR(Take(row));
                                 return true;
                               });
}

absl::Status RollbackPlan::Follow(const engine::View& view) {
  const engine::StreamCursor head = ResourcesHead(view);
  while (reached_.position < head.position) {
    const RecentPtr next = store_.recent().Next({reached_}).record;
    if (next == nullptr) {
      return absl::AbortedError("the newest records are not in memory");
    }
    RETURN_IF_ERROR(Take(next->record));
  }
  return reached_ == head ? absl::OkStatus() : PlanHasOtherHistory();
}

absl::Status RollbackPlan::Take(const engine::Record& row) {
  if (row.digest != engine::ChainDigest(reached_.digest, row)) {
    return PlanHasOtherHistory();
  }
  reached_ = {row.stream, row.position, row.digest};
  const auto found = by_id_.find(row.key);
  if (found == by_id_.end()) {
    return absl::OkStatus();
  }
  // Adapters that finish a deletion meanwhile must not defeat its restore.
  if (RemovalCauseOf(row) == schemas::RemovalCause::kFinalized &&
      row.previous == found->second->last) {
    found->second->last = row.position;
  } else {
    found->second->is_outdated = true;
  }
  return absl::OkStatus();
}

}  // namespace api
