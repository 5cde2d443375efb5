#include "projections/resources/rollback.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include <absl/container/flat_hash_map.h>
#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "projections/resources/conditions.h"
#include "projections/resources/delayed_deletion.h"
#include "projections/resources/drafts.h"
#include "projections/resources/facts.h"
#include "projections/resources/removal.h"
#include "projections/resources/run_labels.h"

namespace projections {
namespace {

constexpr std::size_t kObstaclesTold = 20;
constexpr char kUnseenResource[] = "a resource that the caller cannot see";

const schemas::Resource& EarlierOf(const RollbackStep& step) {
  return ResourceIn(step.earlier.view());
}

bool IsActiveEntry(const ResourceEntry* entry) {
  return entry != nullptr && !entry->is_deleting();
}

NameProbe NameOfState(const ResourceState& state) {
  return {state.kind, state.owner ? std::string_view(state.owner->id) : "", state.name,
          state.tenancy};
}

class RollbackChecker {
 public:
  RollbackChecker(const RollbackRequest& request, const RuleContext& context)
      : request_(request), context_(context), tracked_(context.image, context.footprint) {
    for (std::size_t i = 0; i < request.steps.size(); ++i) {
      const RollbackStep& step = *request.steps[i];
      places_[step.id] = i;
      if (!step.deletes()) {
        NoteNeeded(EarlierOf(step));
      }
    }
  }

  RollbackCheck Check(const RollbackStep& step) {
    check_ = {};
    const ResourceEntry* entry = tracked_.Find(step.id);
    const bool is_current = entry == nullptr ? !step.deletes() : entry->position() == step.last;
    if (!GUARD("rollback.current", is_current && !step.is_outdated)) {
      Block("it was changed meanwhile");
    } else if (step.deletes()) {
      CheckDeletion(*entry);
    } else {
      CheckReturn(step, entry);
    }
    return std::move(check_);
  }

 private:
  void NoteNeeded(const schemas::Resource& resource) {
    if (resource.owner() != nullptr) {
      needed_by_[schemas::Text(resource.owner()->id())] = &resource;
    }
    if (resource.references() != nullptr) {
      for (const schemas::Reference* reference : *resource.references()) {
        needed_by_[schemas::Text(reference->target_id())] = &resource;
      }
    }
  }

  void Block(std::string obstacle) {
    if (check_.obstacles.size() < kObstaclesTold &&
        std::ranges::find(check_.obstacles, obstacle) == check_.obstacles.end()) {
      check_.obstacles.push_back(std::move(obstacle));
    }
  }

  std::string Label(const schemas::Resource& resource) const {
    return GUARD("rollback.obstacle-tenant", request_.tenant.Sees(resource))
               ? absl::StrFormat("%s '%s' (%s)", schemas::Text(resource.kind()),
                                 schemas::Text(resource.name()), schemas::Text(resource.id()))
               : kUnseenResource;
  }

  // Returns the step of the resource, on which the current one then depends, or null.
  const RollbackStep* Need(std::string_view id) {
    const auto place = places_.find(id);
    if (place == places_.end()) {
      return nullptr;
    }
    check_.needs.push_back(place->second);
    return request_.steps[place->second];
  }

  // Returns the resource if it is active or returns, and otherwise null.
  const schemas::Resource* NeedActive(std::string_view id) {
    if (const ResourceEntry* entry = tracked_.Find(id); IsActiveEntry(entry)) {
      return &entry->table();
    }
    const RollbackStep* step = Need(id);
    return step == nullptr || step->deletes() ? nullptr : &EarlierOf(*step);
  }

  void CheckDeletion(const ResourceEntry& entry) {
    if (LabelOf(entry, kPausedLabel) == "true") {
      Block("it is paused, so it cannot be deleted; run `halo resume` for it first");
    }
    if (const auto needed = needed_by_.find(entry.id()); needed != needed_by_.end()) {
      return Block(absl::StrFormat("%s needs it", Label(*needed->second)));
    }
    for (const ResourceEntry* child : tracked_.Children(entry.id())) {
      if (!child->is_deleting() && !child->is_scheduled() &&
          !GUARD("rollback.others-child", Need(child->id()) != nullptr)) {
        Block(absl::StrFormat("its deletion would reach %s", Label(child->table())));
      }
    }
    for (const ResourceEntry* source : tracked_.Sources(entry.id())) {
      if (!source->is_scheduled() && !GUARD("rollback.referenced", Need(source->id()) != nullptr)) {
        Block(absl::StrFormat("%s refers to it", Label(source->table())));
      }
    }
  }

  void CheckReturn(const RollbackStep& step, const ResourceEntry* entry) {
    const ResourceState state = StateOf(EarlierOf(step));
    const EntityDescriptor* kind = context_.registry.FindKind(state.kind);
    if (kind == nullptr || kind->parent_kind != (state.owner ? state.owner->kind : "")) {
      return Block("the configuration no longer has its kind under the same owner");
    }
    if (!GUARD("rollback.spec", step.invalid_spec.empty())) {
      Block(step.invalid_spec);
    }
    if (!IsActiveEntry(entry)) {
      if (state.owner && !GUARD("rollback.owner", NeedActive(state.owner->id) != nullptr)) {
        Block(absl::StrFormat("its owner, %s %s, is deleted", state.owner->kind, state.owner->id));
      }
      CheckFreeName(state);
    }
    if (!IsActiveEntry(entry) || ReferencesOf(entry->table()) != state.references) {
      CheckEarlierTargets(state, *kind, request_.tenant.Sees(EarlierOf(step)));
    }
  }

  void CheckFreeName(const ResourceState& state) {
    const NameProbe name = NameOfState(state);
    if (const ResourceEntry* holder = tracked_.FindNamed(name)) {
      const RollbackStep* step = Need(holder->id());
      if (!GUARD("rollback.name", step != nullptr && step->deletes() &&
                                      DelayInUndo(*holder, context_).count() == 0)) {
        return Block(absl::StrFormat("its name is taken by %s", Label(holder->table())));
      }
    }
    const Tenancy tenancy = state.owner ? Tenancy() : state.tenancy;
    if (!claimed_.emplace(state.kind, name.owner_id, state.name, tenancy).second) {
      Block("another resource returns with the same name");
    }
  }

  // A child that the caller cannot see went with its owner, and returns with it as it was.
  void CheckEarlierTargets(const ResourceState& state, const EntityDescriptor& kind, bool is_seen) {
    for (FieldError& error : CheckReferences(AsRequested(state.references), kind)) {
      Block(std::move(error.message));
    }
    for (const ReferenceState& reference : state.references) {
      const schemas::Resource* target = NeedActive(reference.target_id);
      if (!GUARD("rollback.target",
                 target != nullptr && (!is_seen || request_.tenant.Sees(*target)))) {
        Block(absl::StrFormat("it refers to %s %s, which is deleted or not visible",
                              reference.target_kind, reference.target_id));
      }
    }
  }

  const RollbackRequest& request_;
  const RuleContext& context_;
  TrackedResources tracked_;
  absl::flat_hash_map<std::string_view, std::size_t> places_;
  // The owners and targets of the earlier states, each with one state that needs it.
  absl::flat_hash_map<std::string_view, const schemas::Resource*> needed_by_;
  std::set<std::tuple<std::string, std::string, std::string, Tenancy>> claimed_;
  RollbackCheck check_;
};

std::optional<Refusal> RefuseForObstacles(const RollbackRequest& request,
                                          const RuleContext& context) {
  const std::vector<RollbackCheck> checks = CheckRollback(request, context);
  std::vector<std::string> told;
  bool has_unseen = false;
  for (std::size_t i = 0; i < checks.size(); ++i) {
    const RollbackStep& step = *request.steps[i];
    for (const std::string& obstacle : checks[i].obstacles) {
      if (step.deletes() || request.steps.size() == 1) {
        told.push_back(obstacle);
      } else if (GUARD("rollback.child-tenant", request.tenant.Sees(EarlierOf(step)))) {
        told.push_back(absl::StrFormat("%s '%s': %s", schemas::Text(EarlierOf(step).kind()),
                                       schemas::Text(EarlierOf(step).name()), obstacle));
      } else {
        has_unseen = true;
      }
    }
  }
  if (told.size() > kObstaclesTold) {
    told[kObstaclesTold] = absl::StrFormat("and %d more", told.size() - kObstaclesTold);
    told.resize(kObstaclesTold + 1);
  }
  if (has_unseen) {
    told.push_back(absl::StrFormat("%s cannot return", kUnseenResource));
  }
  Refusal refusal{RefusalReason::kObstacle, {}, {}};
  for (const std::string& obstacle : told) {
    refusal.detail += (refusal.detail.empty() ? "" : "; ") + obstacle;
  }
  return told.empty() ? std::nullopt : std::optional(std::move(refusal));
}

engine::RecordDraft DraftReturn(const RollbackStep& step, std::string_view actor,
                                const RuleContext& context) {
  TrackedResources resources(context.image, context.footprint);
  const ResourceEntry* entry = context.image.Find(step.id);
  ResourceState state = StateOf(EarlierOf(step));
  state.deletion.reset();
  state.scheduled_deletion.reset();
  bool only_cancels = false;
  if (IsActiveEntry(entry)) {
    if (step.KeepsDeletion()) {
      state.scheduled_deletion = StateOf(entry->table()).scheduled_deletion;
    } else if (entry->is_scheduled()) {
      state.schedule_change = schemas::ScheduleChange::kCancelled;
      only_cancels = HaveSameContent(EarlierOf(step), entry->table());
    }
    state.reverts_to = only_cancels ? std::nullopt : std::optional(state.generation);
    resources.NotePatched(*entry, state);
  } else {
    state.restores = engine::Raw(step.last);
    resources.NoteCreated(state, NameOfState(state));
  }
  if (only_cancels) {
    state.generation = entry->table().generation();
  } else {
    state.generation = step.generation;
    RaiseGeneration(state, context.recovery);
  }
  state.updated_time = context.now;
  state.updated_by = actor;
  state.reason = context.reason;
  // Compaction removes a tombstone by itself, and fails if `previous` names it once more.
  const bool follows_tombstone = GUARD_AGAINST("rollback.previous", entry == nullptr);
  return DraftOf(state, follows_tombstone ? engine::Position::kBeforeFirst : step.last);
}

// Returns owners before their children, as a DELETE does.
std::vector<RemovalPlan::Change> PlanDeletions(std::vector<RemovalPlan::Change> changes,
                                               const RuleContext& context) {
  std::ranges::stable_sort(changes, {}, [](const RemovalPlan::Change& change) {
    return change.entry->table().href()->size();
  });
  std::set<const ResourceEntry*> gone;
  for (auto change = changes.rbegin(); change != changes.rend(); ++change) {
    const EntityDescriptor* kind = context.registry.FindKind(change->entry->kind());
    if ((kind == nullptr || kind->required_adapters.empty()) &&
        std::ranges::all_of(context.image.Children(change->entry->id()),
                            [&gone](const ResourceEntry* child) { return gone.contains(child); })) {
      change->cause = schemas::RemovalCause::kDeleted;
      gone.insert(change->entry);
    }
  }
  return changes;
}

}  // namespace

bool RollbackStep::KeepsDeletion() const {
  return !undoes_deletion && EarlierOf(*this).scheduled_deletion() != nullptr;
}

Judgement JudgeRevert(const RevertRequest& request, const RuleContext& context) {
  ResourceState earlier = StateOf(ResourceIn(request.earlier.view()));
  PatchRequest patch{.target = request.target,
                     .if_match = request.if_match,
                     .spec = std::move(earlier.spec),
                     .labels = std::move(earlier.labels),
                     .actor = request.actor,
                     .invalid_spec = request.invalid_spec,
                     .reverts_to = earlier.generation};
  const ResourceEntry* entry = context.image.Find(request.target.id);
  for (const std::string key : kRunLabels) {
    patch.labels->erase(key);
    if (const auto value = entry == nullptr ? std::nullopt : LabelOf(*entry, key)) {
      patch.labels->emplace(key, *value);
    }
  }
  // References that stay may have targets that the caller cannot see, as with any patch.
  if (entry != nullptr && ReferencesOf(entry->table()) != earlier.references) {
    patch.references = AsRequested(earlier.references);
  }
  return JudgePatch(patch, context);
}

std::vector<RollbackCheck> CheckRollback(const RollbackRequest& request,
                                         const RuleContext& context) {
  RollbackChecker checker(request, context);
  std::vector<RollbackCheck> checks;
  checks.reserve(request.steps.size());
  for (const RollbackStep* step : request.steps) {
    checks.push_back(checker.Check(*step));
  }
  return checks;
}

Judgement JudgeRollback(const RollbackRequest& request, const RuleContext& context) {
  if (std::optional<Refusal> refusal = RefuseForObstacles(request, context)) {
    return Refuse(*std::move(refusal));
  }
  Judgement judgement;
  engine::Proposal& proposal = judgement.proposal;
  std::vector<RemovalPlan::Change> deleted;
  for (const RollbackStep* step : request.steps) {
    const ResourceEntry* entry = context.image.Find(step->id);
    if (!step->deletes()) {
      proposal.records.push_back(DraftReturn(*step, request.actor, context));
    } else if (const auto delay = DelayInUndo(*entry, context);
               GUARD_AGAINST("deletion.undo-waits", delay.count() > 0)) {
      proposal.records.push_back(DraftSchedule({{}, {}, request.actor}, *entry, delay, context));
    } else {
      deleted.push_back({entry});
    }
  }
  TrackedResources resources(context.image, context.footprint);
  const Removal removal{request.actor, std::string(context.reason), context.now, context.recovery};
  if (auto refusal = DraftChanges(PlanDeletions(deleted, context), removal, resources, proposal)) {
    return Refuse(*std::move(refusal));
  }
  const RollbackStep& first = *request.steps.front();
  const bool is_deleted = !deleted.empty() && deleted.front().entry->id() == first.id;
  const std::string shown =
      is_deleted ? EncodeResource(MarkedState(*context.image.Find(first.id), removal))
                 : proposal.records.front().payload;
  const schemas::Resource& after = ResourceIn(shown);
  const char* deletion = is_deleted ? "delete" : "schedule-delete";
  const char* what = first.deletes() ? deletion : after.reverts_to() ? "revert" : "restore";
  proposal.audit = AuditOf(what, StateOf(after), context.registry, request.actor);
  proposal.audit->details["changed"] = absl::StrFormat("%d", request.steps.size());
  return Conclude(std::move(judgement), shown, context);
}

}  // namespace projections
