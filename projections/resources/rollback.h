// The rules that take changes back: of a revert, a restore and an undo (docs/fleet/undo.md).
//
// Earlier states are not in the image, so the caller reads them from the journal. The rules judge
// them as new changes. Pure functions, like those of projections/resources/rules.h.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "projections/resources/rules.h"

namespace projections {

struct RevertRequest {
  Target target;
  ExpectedVersions if_match;
  std::string actor;
  engine::Payload earlier;  // A verified record of the resource, in which it is active.
  std::optional<Refusal> invalid_spec;
};

// Judges a patch to the spec, labels and references of `earlier`.
Judgement JudgeRevert(const RevertRequest& request, const RuleContext& context);

// What becomes of one resource.
struct RollbackStep {
  bool deletes() const { return earlier.size() == 0; }
  // Whether a scheduled deletion of the resource stays. The step must not delete.
  bool KeepsDeletion() const;

  std::string id;
  // A verified record in which the resource is active, to which it returns. Without one, the
  // resource is deleted.
  engine::Payload earlier;
  // The resource's newest record, which may be a tombstone.
  engine::Position last = engine::Position::kBeforeFirst;
  // The highest generation that a client may have seen.
  std::int32_t generation = 0;
  // The image cannot tell this of a removed resource: it has a record after `last`.
  bool is_outdated = false;
  std::string invalid_spec = {};  // Why today's schema refuses the spec of `earlier`.
  bool changes_spec = false;      // The newest state has another spec than `earlier`.
  // The step takes back a DELETE, so it cancels a scheduled deletion even if `earlier` has one.
  bool undoes_deletion = false;
};

// Steps that are taken together. Each resource has at most one.
struct RollbackRequest {
  std::vector<const RollbackStep*> steps;
  TenantScope tenant = TenantScope::All();
  std::string actor = {};
};

struct RollbackCheck {
  // These name only what the tenant sees.
  std::vector<std::string> obstacles;
  // The steps that must be taken before this one, or together with it.
  std::vector<std::size_t> needs;
  // An undo leaves this step out if it cannot take those, which may come later.
  std::vector<std::size_t> makes_room_for = {};
};

// Returns one check for each step, which assumes that all other steps are taken. Where one step
// needs a resource that another deletes, the deletion has the obstacle.
std::vector<RollbackCheck> CheckRollback(const RollbackRequest& request,
                                         const RuleContext& context);

// Takes all steps or none. The audit entry and the document are those of the first step.
Judgement JudgeRollback(const RollbackRequest& request, const RuleContext& context);

}  // namespace projections
