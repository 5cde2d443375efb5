// The rule of PATCH: spec, labels and references are replaced, each as a whole. A pause and a
// resume are patches of one label.

#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "projections/resources/conditions.h"
#include "projections/resources/drafts.h"
#include "projections/resources/facts.h"
#include "projections/resources/run_labels.h"

namespace projections {
namespace {

// A client that replaces all labels may not know of the pause. One that does know of it must not
// take a success for a resume.
bool MeansToResume(const PatchRequest& request) {
  return !request.pauses && request.labels && !HasPause(*request.labels) &&
         (request.is_merged || !request.if_match.empty() || request.labels->contains(kPausedLabel));
}

// Puts the wanted values into `state`; `references` are the resolved ones. Returns whether the
// adapters have something new to do, which the beginning of a pause is not.
bool Change(const PatchRequest& request, std::vector<ReferenceState> references,
            ResourceState& state) {
  Labels labels = request.labels.value_or(state.labels);
  const bool was_paused = GUARD_AGAINST("pause.outlasts-patch", HasPause(state.labels));
  if (request.pauses.value_or(was_paused || HasPause(labels))) {
    labels[kPausedLabel] = state.labels[kPausedLabel] = "true";
  } else if (HasPause(labels)) {
    labels.erase(kPausedLabel);
  }
  bool changed = false;
  if (request.spec.has_value() && *request.spec != state.spec) {
    state.spec = *request.spec;
    changed = true;
  }
  if (labels != state.labels) {
    state.labels = std::move(labels);
    changed = true;
  }
  if (request.references.has_value() && references != state.references) {
    state.references = std::move(references);
    changed = true;
  }
  return changed;
}

// A kind that is not registered any more has no types of references left: they can be cleared.
ResolvedReferences Resolve(const PatchRequest& request, const ResourceEntry& entry,
                           const RuleContext& context, TrackedResources& tracked) {
  if (!request.references.has_value()) {
    return {};
  }
  const EntityDescriptor* descriptor = context.registry.FindKind(entry.kind());
  EntityDescriptor unknown;
  unknown.kind = entry.kind();
  return ResolveReferences(*request.references, descriptor == nullptr ? unknown : *descriptor,
                           request.target.tenant.ForTargetsOf(entry.table()), tracked);
}

}  // namespace

Judgement JudgePatch(const PatchRequest& request, const RuleContext& context) {
  FoundTarget found =
      FindTarget(request.target, context.registry, context.image, &context.footprint);
  if (found.refusal.has_value()) {
    return Refuse(*std::move(found.refusal));
  }
  const ResourceEntry& entry = *found.entry;
  if (request.invalid_spec) {
    return Refuse(*request.invalid_spec);
  }
  if (std::optional<Refusal> refusal = CheckVersion(entry, request.if_match)) {
    return Refuse(*std::move(refusal));
  }
  if (!GUARD("resources.patch-active", !entry.is_deleting())) {
    return Refuse(RefusalReason::kMarkedForDeletion,
                  absl::StrFormat("%s '%s' is marked for deletion and cannot be changed",
                                  entry.kind(), entry.id()));
  }
  TrackedResources tracked(context.image, context.footprint);
  ResolvedReferences resolved = Resolve(request, entry, context, tracked);
  if (!resolved.errors.empty()) {
    return RefuseReferences(std::move(resolved.errors));
  }
  ResourceState state = StateOf(entry.table());
  const bool was_paused = HasPause(state.labels);
  const bool is_changed = Change(request, std::move(resolved.references), state);
  const bool changes_pause = HasPause(state.labels) != was_paused;
  const bool cancels = request.cancels_deletion && entry.is_scheduled();
  if (!is_changed && !cancels && !changes_pause) {
    if (was_paused && MeansToResume(request)) {
      return Refuse(RefusalReason::kObstacle,
                    absl::StrFormat("%s '%s' is paused, and a change of its labels does not end "
                                    "that; run `halo resume` for it",
                                    entry.kind(), entry.name()));
    }
    return Unchanged(entry, context);
  }
  if (std::optional<Refusal> refusal = CheckSize(state)) {
    return Refuse(*std::move(refusal));
  }
  if (GUARD("pause.keeps-generation", is_changed)) {
    RaiseGeneration(state, context.recovery);
  }
  if (cancels) {
    state.scheduled_deletion.reset();
    state.schedule_change = schemas::ScheduleChange::kCancelled;
  }
  state.updated_time = context.now;
  state.updated_by = request.actor;
  state.reason = context.reason;
  state.reverts_to = request.reverts_to;

  tracked.NotePatched(entry, state);
  Judgement judgement;
  judgement.proposal.records.push_back(DraftOf(state, entry.position()));
  const char* what = cancels ? "restore" : request.reverts_to ? "revert" : "patch";
  if (changes_pause && !request.labels) {
    what = was_paused ? "resume" : "pause";
  }
  judgement.proposal.audit = AuditOf(what, state, context.registry, request.actor);
  const std::string shown = judgement.proposal.records.back().payload;
  return Conclude(std::move(judgement), shown, context);
}

}  // namespace projections
