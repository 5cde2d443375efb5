#include "api/resources/deletion_job.h"

#include <algorithm>

#include "api/dispatch/commit.h"
#include "api/resources/resource_mutation.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/recovery.h"
#include "projections/resources/delayed_deletion.h"
#include "projections/resources/facts.h"

namespace api {
namespace {

constexpr engine::Duration kDeletionTimeout = std::chrono::seconds(5);
constexpr engine::Duration kDeletionInterval = std::chrono::milliseconds(500);
constexpr engine::Duration kServiceProbeTime = std::chrono::seconds(2);
// A deletion that was too costly is left alone for this long, so that it delays no others.
constexpr engine::Duration kCostlyPause = std::chrono::minutes(1);

}  // namespace

// The logs of the store and of the clock already say why a tick fails.
DeletionJob::DeletionJob(ResourceApi api, engine::Duration wait_after_outage, std::size_t max_steps)
    : api_(std::move(api)),
      max_steps_(max_steps),
      service_(wait_after_outage),
      service_ticker_("service-record", kDeletionInterval, [this] { NoteService(); }),
      ticker_("deletions", kDeletionInterval, [this] { Tick().IgnoreError(); }) {}

// These are the checks of /readyz. Only the last one asks the store, and finds a stuck lock.
void DeletionJob::NoteService() {
  const std::uint64_t failed = api_.store.heartbeat().counters().failed;
  const engine::ViewPtr view = api_.store.main().Last();
  const auto image = engine::ImageIn<projections::ResourcesImage>(*view);
  const bool is_serving =
      std::exchange(failed_beats_, failed) == failed &&
      api_.store.heartbeat().CanWrite(kServiceProbeTime).ok() &&
      api_.store.runtime().StreamHealth().ok() && image.ok() &&
      ((*image)->scheduled().empty() ||
       api_.store.engine().CheckReady(engine::Deadline::After(kServiceProbeTime)).ok());
  service_.Note(is_serving, engine::SystemClock().SinceBoot());
}

bool DeletionJob::HasServedFor(const projections::ResourceEntry& entry) const {
  const std::chrono::seconds delay(entry.table().scheduled_deletion()->delay_seconds());
  return GUARD("deletion.after-outage",
               service_.HasServedFor(delay, engine::SystemClock().SinceBoot()));
}

absl::Status DeletionJob::Tick() {
  const engine::ViewPtr view = api_.store.main().Last();
  ASSIGN_OR_RETURN(const KindsPtr kinds, api_.catalog.Load(*view));
  engine::Footprint unused;
  ASSIGN_OR_RETURN(projections::RuleContext rules, RulesOf(*kinds, "", {*view, view->at, unused}));
  rules.max_rule_steps = max_steps_;
  std::erase_if(paused_, [](const auto& one) { return one.second.HasPassed(); });
  const bool has_delays = HasDelays(rules.registry, rules.image);
  // A deletion can follow the first delay's definition at once, and needs a reading by then.
  if (read_clock_at_.HasPassed() ||
      (has_delays && api_.delay_clock->Estimate(api_.store).incarnation == 0)) {
    read_clock_at_ = engine::Deadline::After(std::chrono::minutes(1));
    api_.store.heartbeat().WaitForFirst(engine::Deadline::After(kServiceProbeTime));
    RETURN_IF_ERROR(api_.delay_clock->Read(api_.store).status());
  }
  if (!has_delays) {
    return absl::OkStatus();
  }
  const projections::DelayStart now = api_.delay_clock->Estimate(api_.store);
  // After a clock was ahead, the rows' time stands still in the future.
  rules.now = std::min(rules.now, now.time);
  // Children and referrers were scheduled before what they hold back, so they go first.
  std::multimap<std::int64_t, const projections::ResourceEntry*> by_request;
  for (const auto& key : rules.image.scheduled()) {
    by_request.emplace(key.entry->table().scheduled_deletion()->requested_time(), key.entry);
  }
  bool holds_back = false;
  for (const auto& [time, entry] : by_request) {
    const std::string id(entry->id());
    if (is_stopping_ || paused_.contains(entry->position()) ||
        !WhyKindIsForeign(api_, rules, id).empty()) {
      continue;
    }
    const projections::Judgement trial = JudgeScheduled(*entry, now, rules);
    const bool is_costly = trial.rule_steps > max_steps_;
    if (trial.proposal.records.empty()) {
      if (is_costly) {
        paused_.emplace(entry->position(), engine::Deadline::After(kCostlyPause));
      }
      continue;
    }
    if (!HasServedFor(*entry) &&
        JudgeScheduled(*entry, now, rules, /*has_served=*/false).proposal.records.empty()) {
      holds_back = true;
      continue;
    }
    // The commit of a refusal need not find out again how costly the deletion is.
    const absl::Status taken = TakeStep(id, *kinds, is_costly ? 0 : max_steps_);
    if (absl::IsInvalidArgument(taken) || paused_.contains(entry->position())) {
      engine::Log(engine::Severity::kWarning, "the store refuses a step of a scheduled deletion",
                  {{"resource_id", id}, {"why", engine::MessageOf(taken)}});
    } else if (!taken.ok()) {
      return taken;
    }
  }
  if (!std::exchange(holds_back_, holds_back) && holds_back) {
    engine::Log(engine::Severity::kInfo,
                "due deletions wait, because this replica has just started or had an outage", {});
  }
  return absl::OkStatus();
}

// The first commit writes nothing, and finds the newest record after the time `began`. If the
// incarnation is still the record's afterwards, no restore has hidden an undo from before then.
absl::Status DeletionJob::TakeStep(const std::string& id, const Kinds& kinds,
                                   std::size_t max_steps) {
  const auto deadline = engine::Deadline::After(kDeletionTimeout);
  ASSIGN_OR_RETURN(const engine::Timestamp began, api_.store.clock().Now());
  std::optional<projections::DelayStart> now;
  engine::Payload seen;
  projections::Judgement judgement;
  const auto propose = [&](const auto& context) -> absl::StatusOr<engine::Proposal> {
    ASSIGN_OR_RETURN(projections::RuleContext rules, RulesOf(kinds, "", context));
    rules.max_rule_steps = max_steps;
    const auto* entry = projections::TrackedResources(rules.image, rules.footprint).Find(id);
    const bool is_scheduled = entry != nullptr && entry->is_scheduled();
    judgement = {};
    if (!now) {
      seen = is_scheduled ? entry->payload() : engine::Payload();
    } else if (is_scheduled && entry->payload() == seen) {
      rules.footprint.ReadPrefix(projections::FactOf(projections::Recovery::kStream, ""));
      const bool has_begun =
          entry->table().scheduled_deletion()->incarnation() == DelayEpoch(now->incarnation, rules);
      judgement = JudgeScheduled(*entry, {has_begun ? began : now->time, now->incarnation}, rules,
                                 HasServedFor(*entry));
      // On a slow machine, fewer steps can be too many.
      if (deadline.HasPassed()) {
        paused_.emplace(entry->position(), engine::Deadline::After(kCostlyPause));
      }
    }
    return std::move(judgement.proposal);
  };
  RETURN_IF_ERROR(Commit(api_.store.committer(), propose, deadline));
  if (seen.size() == 0) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(now, api_.delay_clock->Read(api_.store));
  RETURN_IF_ERROR(Commit(api_.store.committer(), propose, deadline));
  api_.reconciliations->CountStarts(judgement.reconciliations);
  api_.reconciliations->NoteFailedRules(id, judgement);
  return absl::OkStatus();
}

}  // namespace api
