#include "projections/resources/delayed_deletion.h"

#include <algorithm>
#include <set>

#include "engine/base/guard.h"
#include "projections/recovery.h"
#include "projections/resources/conditions.h"
#include "projections/resources/drafts.h"
#include "projections/resources/removal.h"
#include "projections/statuses/state.h"

namespace projections {
namespace {

// RecordSizeBound leaves room for this.
constexpr std::size_t kMaxRefusalBytes = 400;
// A delay that ends this much too late was begun by a clock that was ahead.
constexpr std::chrono::seconds kLateDelayTolerance = std::chrono::minutes(5);

engine::Timestamp EndOfDelay(engine::Timestamp start, std::chrono::microseconds delay) {
  return {start.micros + delay.count()};
}

// The loss may have an undo.
bool IsHeldByLoss(const RuleContext& context) {
  return GUARD_AGAINST("deletion.open-loss",
                       context.recovery == nullptr || context.recovery->IsOpen());
}

// The requester has not seen such a change, and a new resource has not had its delay.
bool HasChangeBelow(const ResourceEntry& owner, engine::Timestamp since,
                    TrackedResources& resources) {
  return std::ranges::any_of(resources.Children(owner.id()), [&](const ResourceEntry* child) {
    resources.Use(*child);
    return !child->is_deleting() && (child->table().updated_time() > since.micros ||
                                     HasChangeBelow(*child, since, resources));
  });
}

Judgement JudgeDueDeletion(const ResourceEntry& entry, const ScheduledDeletion& schedule,
                           RuleContext context) {
  TrackedResources resources(context.image, context.footprint);
  if (GUARD_AGAINST("deletion.changed-below",
                    HasChangeBelow(entry, schedule.requested_time, resources))) {
    return Refuse(RefusalReason::kObstacle,
                  "a resource below it was created or changed after the request; delete it again");
  }
  context.reason = schedule.reason;
  Judgement judgement =
      JudgeDelete({{std::string(entry.id()), "", ""}, {}, schedule.by, true}, context);
  if (!judgement.refusal || judgement.rule_steps > context.max_rule_steps) {
    return judgement;
  }
  // Every reader of the resource sees the refusal, so it may name only what they all see.
  const auto readers =
      TenantScope::UnionOf({{TenancyOf(entry.table()), {std::string(entry.kind())}}});
  TrackedStatuses statuses(context.statuses, context.footprint);
  auto refusal = RemovalPlan(context.registry, resources, statuses).Delete(entry, readers);
  // The usual text says that the caller cannot see the referrers, but many readers can.
  if (refusal && refusal->reason == RefusalReason::kReferenced &&
      refusal->detail != judgement.refusal->detail) {
    refusal->detail =
        "a resource of another kind or tenant refers to it, or to one below it; a second DELETE "
        "names the referrers that you can see";
  }
  return GUARD_AGAINST("deletion.refusal-names", refusal) ? Refuse(*refusal) : judgement;
}

Judgement JudgePostponement(const ResourceEntry& entry, const ScheduledDeletion& schedule,
                            const RuleContext& context) {
  ResourceState state = StateOf(entry.table());
  Judgement judgement;
  if (std::exchange(state.scheduled_deletion, schedule) != schedule) {
    state.schedule_change = schemas::ScheduleChange::kPostponed;
    TrackedResources(context.image, context.footprint).NotePatched(entry, state);
    judgement.proposal.records.push_back(DraftOf(state, entry.position()));
    judgement.proposal.audit = AuditOf("postpone-delete", state, context.registry, schedule.by);
  }
  return judgement;
}

}  // namespace

bool HasDelayedKind(const Registry& registry) {
  return std::ranges::any_of(registry.entities(), [](const EntityDescriptor& kind) {
    return kind.deletion_delay.count() > 0;
  });
}

bool HasDelays(const Registry& registry, const ResourcesImage& image) {
  return !image.scheduled().empty() || HasDelayedKind(registry);
}

std::chrono::seconds DelayOf(const ResourceEntry& entry, const RuleContext& context) {
  std::chrono::seconds longest{};
  if (!HasDelays(context.registry, context.image)) {
    return longest;
  }
  TrackedResources resources(context.image, context.footprint);
  std::set<const ResourceEntry*> seen;
  for (std::vector<const ResourceEntry*> left = {&entry}; !left.empty();) {
    const ResourceEntry& next = *left.back();
    left.pop_back();
    if (next.is_deleting() || !seen.insert(&next).second) {
      continue;
    }
    resources.Use(next);
    if (const EntityDescriptor* kind = context.registry.FindKind(next.kind())) {
      longest = std::max(longest, kind->deletion_delay);
    }
    if (const schemas::ScheduledDeletion* schedule = next.table().scheduled_deletion()) {
      longest = std::max(longest, std::chrono::seconds(schedule->delay_seconds()));
    }
    std::ranges::copy(resources.Children(next.id()), std::back_inserter(left));
    std::ranges::copy(resources.Sources(next.id()), std::back_inserter(left));
  }
  return longest;
}

std::uint64_t DelayEpoch(std::uint64_t incarnation, const RuleContext& context) {
  if (incarnation == 0 || context.recovery == nullptr || IsHeldByLoss(context)) {
    return 0;
  }
  std::uint64_t newest = 0;
  for (const auto& loss : context.recovery->tree<ByRecordKey<LossTable::Entry>>()) {
    newest = std::max(newest, engine::Raw(loss.entry->position()));
  }
  return GUARD("deletion.closed-loss", newest == 0) ? incarnation : incarnation + newest;
}

std::chrono::seconds DelayInUndo(const ResourceEntry& entry, const RuleContext& context) {
  std::chrono::seconds longest = DelayOf(entry, context);
  for (const EntityDescriptor* kind = context.registry.FindKind(entry.kind()); kind != nullptr;
       kind = context.registry.FindKind(kind->parent_kind)) {
    longest = std::max(longest, kind->deletion_delay);
  }
  return longest;
}

engine::RecordDraft DraftSchedule(const DeleteRequest& request, const ResourceEntry& entry,
                                  std::chrono::seconds delay, const RuleContext& context) {
  ResourceState state = StateOf(entry.table());
  state.scheduled_deletion =
      ScheduledDeletion{context.now,
                        request.actor,
                        std::string(context.reason),
                        delay,
                        EndOfDelay(std::max(context.now, request.start.time), delay),
                        DelayEpoch(request.start.incarnation, context)};
  state.schedule_change = schemas::ScheduleChange::kScheduled;
  state.updated_time = context.now;
  state.updated_by = request.actor;
  state.reason = context.reason;
  TrackedResources(context.image, context.footprint).NotePatched(entry, state);
  return DraftOf(state, entry.position());
}

Judgement JudgeSchedule(const DeleteRequest& request, const ResourceEntry& entry,
                        std::chrono::seconds delay, const RuleContext& context) {
  if (entry.is_scheduled() && entry.table().scheduled_deletion()->refusal() == nullptr) {
    return Unchanged(entry, context);
  }
  TrackedResources resources(context.image, context.footprint);
  TrackedStatuses statuses(context.statuses, context.footprint);
  RemovalPlan plan(context.registry, resources, statuses);
  plan.AssumeScheduledGo();
  if (std::optional<Refusal> refusal = plan.Delete(entry, request.target.tenant)) {
    return Refuse(*std::move(refusal));
  }
  Judgement judgement;
  judgement.proposal.records.push_back(DraftSchedule(request, entry, delay, context));
  judgement.proposal.audit = AuditOf("schedule-delete", entry, context.registry, request.actor);
  const std::string shown = judgement.proposal.records.back().payload;
  return Conclude(std::move(judgement), shown, context);
}

Judgement JudgeScheduled(const ResourceEntry& entry, DelayStart now, const RuleContext& context,
                         bool has_served) {
  const schemas::ScheduledDeletion& stored = *entry.table().scheduled_deletion();
  const std::chrono::seconds delay(stored.delay_seconds());
  const bool is_held = IsHeldByLoss(context);
  const std::uint64_t epoch = DelayEpoch(now.incarnation, context);
  const bool starts_again =
      GUARD_AGAINST("deletion.incarnation", stored.incarnation() != epoch) ||
      stored.delete_after() > EndOfDelay(now.time, delay + kLateDelayTolerance).micros;
  const bool is_due = GUARD("deletion.due", now.time.micros >= stored.delete_after()) && has_served;
  if (!is_held && !starts_again && !is_due) {
    return {};
  }
  ScheduledDeletion next = StateOf(entry.table()).scheduled_deletion.value();
  next.refusal.clear();
  std::size_t rule_steps = 0;
  if (is_held) {
    next.incarnation = 0;
    next.refusal = "the store has lost writes; the delay starts again after `halo recover`";
  } else if (starts_again) {
    next.incarnation = epoch;
    // The trusted time is that of the slower clock, and another replica's may be right.
    const bool is_slow = GUARD_AGAINST("deletion.slow-replica", now.time < context.now);
    next.delete_after = EndOfDelay(is_slow ? context.now : now.time, delay);
  } else if (next.delay = DelayOf(entry, context); next.delay > delay) {
    next.delete_after = EndOfDelay(next.delete_after, next.delay - delay);
  } else if (Judgement deletion = JudgeDueDeletion(entry, next, context); deletion.refusal) {
    next.refusal = CutText(deletion.refusal->detail, kMaxRefusalBytes);
    rule_steps = deletion.rule_steps;
  } else if (GUARD_AGAINST("deletion.after-refusal", stored.refusal() != nullptr)) {
    // The delay starts again, because removing an obstacle is no request to delete.
    next.delete_after = EndOfDelay(std::max(context.now, now.time), delay);
  } else {
    return deletion;
  }
  Judgement postponement = JudgePostponement(entry, next, context);
  postponement.rule_steps = rule_steps;
  return postponement;
}

const ResourceEntry* FindScheduledOwner(const ResourceEntry& entry, const RuleContext& context) {
  const ResourceEntry* owner =
      entry.is_root() ? nullptr
                      : TrackedResources(context.image, context.footprint).Find(entry.owner_id());
  return owner == nullptr || owner->is_scheduled() ? owner : FindScheduledOwner(*owner, context);
}

}  // namespace projections
