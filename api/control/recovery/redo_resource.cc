// Makes a lost change of a resource again, by the rules of its route.

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/control/recovery/redo.h"
#include "engine/base/guard.h"
#include "projections/resources/conditions.h"
#include "projections/resources/delayed_deletion.h"
#include "projections/resources/facts.h"
#include "projections/resources/lost_writes.h"
#include "projections/resources/rollback.h"
#include "projections/resources/run_labels.h"

namespace api::recovery {
namespace {

using projections::Judgement;
using projections::ResourceEntry;
using projections::ResourceState;
using projections::RuleContext;

absl::Status ChangedSince(const ResourceEntry& entry) {
  return absl::FailedPreconditionError(absl::StrFormat("%s has changed %s '%s' since",
                                                       schemas::Text(entry.table().updated_by()),
                                                       entry.kind(), entry.name()));
}

// Whether only the recovery has changed the resource since the write was made.
bool IsOnlyRedone(const projections::LostWrite& write, const ResourceEntry& entry) {
  return write.redone_at.micros != 0 && write.redone_at.micros == entry.table().updated_time();
}

// Tells the resource's other listed writes that the proposed change is the recovery's own, unless
// somebody else has changed the resource since they were made.
absl::Status NoteRedone(const projections::LostWrite& write, const ResourceEntry& entry,
                        const engine::DecideContext& context, engine::Proposal& proposal) {
  using projections::LostWrite;
  using projections::Recovery;
  ASSIGN_OR_RETURN(const auto* recovery, engine::ImageIn<Recovery>(context.view));
  const auto record = std::ranges::find_if(proposal.records, [&entry](const auto& draft) {
    return draft.stream == schemas::kResourcesStream && draft.key == entry.id();
  });
  const engine::Payload payload(record == proposal.records.end() ? "" : record->payload);
  const auto* changed = schemas::DecodeAs<schemas::Resource>(payload).value_or(nullptr);
  for (const char* suffix : {"", projections::kUncertainSuffix}) {
    const auto id = LostWrite::IdOf(schemas::kResourcesStream, std::string(entry.id()) + suffix);
    context.footprint.Read(
        projections::FactOf(Recovery::kStream, projections::LostWriteTable::KeyFor(id)));
    const schemas::LostWrite* listed = recovery->FindWrite(id);
    if (changed == nullptr || listed == nullptr || id == write.id) {
      continue;
    }
    LostWrite other = LostWrite::From(*listed);
    const auto* lost = schemas::DecodeAs<schemas::Resource>(other.payload).value_or(nullptr);
    if (lost != nullptr &&
        (IsOnlyRedone(other, entry) || (entry.table().updated_time() <= other.Latest().micros &&
                                        (other.action != "resource.delete" ||
                                         entry.table().generation() <= lost->generation())))) {
      other.redone_at = {changed->updated_time()};
      proposal.records.push_back(recovery->Draft(other, context.footprint));
    }
  }
  return absl::OkStatus();
}

// A deletion takes the resources below too, so the lost history must have deleted each of them.
absl::Status CheckLostDeletion(const projections::LostWrite& write, const ResourceEntry& root,
                               projections::TrackedResources& resources, const engine::View& view) {
  using projections::LostWrite;
  ASSIGN_OR_RETURN(const auto* recovery, engine::ImageIn<projections::Recovery>(view));
  const auto was_deleted = [recovery](const ResourceEntry& entry) {
    const auto* listed =
        recovery->FindWrite(LostWrite::IdOf(schemas::kResourcesStream, entry.id()));
    return listed != nullptr && schemas::Text(listed->action()) == "resource.delete" &&
           !LostWrite::From(*listed).is_uncertain;
  };
  for (std::vector<const ResourceEntry*> left = {&root}; !left.empty();) {
    const ResourceEntry& next = *left.back();
    left.pop_back();
    std::ranges::copy(resources.Children(next.id()), std::back_inserter(left));
    if (next.is_deleting()) {
      continue;
    }
    if (next.table().updated_time() > write.Latest().micros && !IsOnlyRedone(write, next)) {
      return ChangedSince(next);
    }
    if (!GUARD("recovery.cascade", &next == &root || was_deleted(next))) {
      return absl::FailedPreconditionError(
          absl::StrFormat("it would also delete %s '%s', which nobody is known to have deleted",
                          next.kind(), next.name()));
    }
  }
  return absl::OkStatus();
}

// A new delay would let adapters make the real thing again, so the deletion skips it. But no
// replica can know that it saw the end of the lost history, where a restore may have followed.
absl::Status CheckSkippedDelay(const projections::LostWrite& write, const ResourceEntry& entry,
                               const RedoRules& rules, const RuleContext& context,
                               const engine::View& view) {
  if (DelayOf(entry, context).count() == 0) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const auto* recovery, engine::ImageIn<projections::Recovery>(view));
  const auto* restore = recovery->FindWrite(projections::LostWrite::IdOf(
      schemas::kResourcesStream, std::string(entry.id()) + projections::kLostRestoreSuffix));
  if (restore != nullptr && restore->lost_at() > write.lost_at.micros) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "another replica saw %s '%s' restored after this deletion", entry.kind(), entry.name()));
  }
  if (GUARD("deletion.lost-by-id", rules.is_chosen_by_id)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrFormat(
      "%s '%s' was deleted, but somebody may have restored it afterwards; if the real thing is "
      "gone, run `halo recover apply %s`, which deletes it without a new delay",
      entry.kind(), entry.name(), write.id));
}

absl::Status CheckLostSpec(const ResourceState& lost, const ResourceEntry* entry,
                           const RedoRules& rules) {
  const projections::EntityDescriptor* kind = rules.kinds->registry.FindKind(lost.kind);
  if (kind == nullptr || kind->is_root() == lost.owner.has_value()) {
    return absl::FailedPreconditionError("the server no longer has the kind " + lost.kind);
  }
  const std::string_view stored = entry == nullptr ? "" : schemas::Text(entry->table().spec());
  return stored == rules.assumed_spec ? rules.spec_verdict : PrepareAgainError();
}

// Adapters have seen the lost generation, so a lower one would look old to them.
Judgement WithLostGeneration(Judgement judgement, const ResourceState& lost,
                             const RuleContext& context) {
  if (judgement.proposal.records.empty()) {
    return judgement;
  }
  judgement.proposal.records.resize(1);
  std::string& payload = judgement.proposal.records.front().payload;
  const schemas::Resource& proposed = projections::ResourceIn(payload);
  ResourceState state = projections::StateOf(proposed);
  state.schedule_change = proposed.schedule_change();
  state.generation = std::max(state.generation, lost.generation);
  state.created_time = lost.created_time;
  state.created_by = lost.created_by;
  payload = projections::EncodeResource(state);
  if (auto& audit = judgement.proposal.audit; audit && audit->details.contains("generation")) {
    audit->details["generation"] = std::to_string(state.generation);
  }
  return Conclude(std::move(judgement), "", context);
}

Judgement JudgeLostState(const ResourceState& lost, bool exists, const std::string& actor,
                         const RuleContext& context) {
  if (exists) {
    return projections::JudgePatch({.target = {lost.id, "", ""},
                                    .if_match = {},
                                    .spec = lost.spec,
                                    .labels = lost.labels,
                                    .actor = actor,
                                    .references = AsRequested(lost.references),
                                    .cancels_deletion = !lost.scheduled_deletion,
                                    .pauses = projections::HasPause(lost.labels)},
                                   context);
  }
  return projections::JudgeCreate(
      {lost.id, lost.kind, lost.name, lost.owner ? lost.owner->id : "", lost.spec, lost.labels,
       lost.tenancy, AsRequested(lost.references), actor},
      context);
}

// Only a later request for the deletion is a conflict. A scheduled deletion is cancelled without a
// look at the content, so no other change can keep it alive.
absl::StatusOr<Judgement> JudgeLostRestore(const projections::LostWrite& write,
                                           const ResourceEntry& entry, const RedoRules& rules,
                                           const std::string& actor, const RuleContext& context) {
  const ResourceState lost = projections::StateOf(projections::ResourceIn(write.payload.view()));
  if (DeletedAt(entry.table()) > write.at.micros) {
    return absl::FailedPreconditionError(
        absl::StrFormat("somebody has deleted %s '%s' again since; `halo restore` takes that back",
                        entry.kind(), entry.name()));
  }
  if (!entry.is_deleting()) {
    return projections::JudgePatch({.target = {lost.id, "", ""},
                                    .if_match = {},
                                    .spec = {},
                                    .labels = {},
                                    .actor = actor,
                                    .cancels_deletion = true},
                                   context);
  }
  const absl::Status spec = CheckLostSpec(lost, &entry, rules);
  RETURN_IF_ERROR(absl::IsFailedPrecondition(spec) ? absl::OkStatus() : spec);
  const auto return_to = [&](const engine::Payload& state) {
    const projections::RollbackStep step{lost.id, state, entry.position(),
                                         std::max(entry.table().generation(), lost.generation)};
    return projections::JudgeRollback({.steps = {&step}, .actor = actor}, context);
  };
  // A finalizing resource takes no patch, so the lost content returns with it. If that is refused,
  // the resource returns as it is, and the lost patch stays on the list.
  Judgement judgement = return_to(spec.ok() ? write.payload : entry.payload());
  return judgement.refusal ? return_to(entry.payload()) : std::move(judgement);
}

}  // namespace

LostDeletion LostDeletionOf(const projections::LostWrite& write) {
  const auto* record = schemas::DecodeAs<schemas::Resource>(write.payload).value_or(nullptr);
  if (record == nullptr || write.action != "resource.delete") {
    return LostDeletion::kNone;
  }
  if (record->deletion() != nullptr) {
    return LostDeletion::kBegun;
  }
  return write.at.micros != 0 && write.at.micros == DeletedAt(*record) ? LostDeletion::kRequested
                                                                       : LostDeletion::kRemoved;
}

absl::StatusOr<engine::Proposal> ProposeResourceAgain(const projections::LostWrite& write,
                                                      const RedoRules& rules,
                                                      const std::string& actor,
                                                      const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* record, schemas::DecodeAs<schemas::Resource>(write.payload));
  ASSIGN_OR_RETURN(const auto* image, engine::ImageIn<projections::ResourcesImage>(context.view));
  ASSIGN_OR_RETURN(const auto* statuses, engine::ImageIn<projections::StatusesImage>(context.view));
  RETURN_IF_ERROR(rules.kinds == nullptr ? rules.spec_verdict : rules.kinds->CheckCurrent(context));
  RuleContext judge{rules.kinds->registry, *image, *statuses, context.clock, context.footprint};
  const ResourceState lost = projections::StateOf(*record);
  projections::TrackedResources resources(*image, context.footprint);
  const ResourceEntry* entry = resources.Find(lost.id);
  Judgement judgement;
  if (write.action == "resource.delete") {
    const bool was_carried_out = LostDeletionOf(write) != LostDeletion::kRequested;
    if (entry == nullptr || entry->is_deleting() || (entry->is_scheduled() && !was_carried_out)) {
      return engine::Proposal();
    }
    if (GUARD_AGAINST("recovery.deleted-generation",
                      entry->table().generation() > lost.generation) &&
        !IsOnlyRedone(write, *entry)) {
      return ChangedSince(*entry);
    }
    RETURN_IF_ERROR(CheckLostDeletion(write, *entry, resources, context.view));
    if (was_carried_out) {
      RETURN_IF_ERROR(CheckSkippedDelay(write, *entry, rules, judge, context.view));
    }
    judgement = projections::JudgeDelete({.target = {lost.id, "", ""},
                                          .if_match = {},
                                          .actor = actor,
                                          .skips_delay = was_carried_out},
                                         judge);
  } else if (entry == nullptr && write.action != "resource.create") {
    return absl::FailedPreconditionError("the resource has been deleted since");
  } else if (write.action == "resource.restore") {
    if (DeletedAt(entry->table()) == 0) {
      return engine::Proposal();
    }
    ASSIGN_OR_RETURN(judgement, JudgeLostRestore(write, *entry, rules, actor, judge));
  } else if (entry != nullptr && !entry->is_deleting() &&
             HaveSameContent(*record, entry->table()) &&
             (lost.scheduled_deletion || !entry->is_scheduled())) {
    return engine::Proposal();
  } else if (GUARD_AGAINST("recovery.changed-since",
                           entry != nullptr && entry->table().updated_time() > write.at.micros) &&
             !IsOnlyRedone(write, *entry)) {
    return ChangedSince(*entry);
  } else {
    RETURN_IF_ERROR(CheckLostSpec(lost, entry, rules));
    judgement =
        WithLostGeneration(JudgeLostState(lost, entry != nullptr, actor, judge), lost, judge);
  }
  if (judgement.refusal) {
    const auto& errors = judgement.refusal->errors;
    return absl::FailedPreconditionError(errors.empty() ? judgement.refusal->detail
                                                        : errors.front().message);
  }
  if (entry != nullptr) {
    RETURN_IF_ERROR(NoteRedone(write, *entry, context, judgement.proposal));
  }
  return std::move(judgement.proposal);
}

}  // namespace api::recovery
