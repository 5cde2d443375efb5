#include "api/control/controller/outbox.h"

#include <absl/strings/str_format.h>

#include "api/policy/evidence/source.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::controller {
namespace {

constexpr std::chrono::hours kRetryPeriod(24);
constexpr std::chrono::days kEffectRetention(30);
// Once failed attempts have taken this long, the forge or the channel rests until the next tick.
constexpr std::chrono::seconds kForgePatience(60);
constexpr std::chrono::seconds kChannelPatience(20);
// Pull requests leave the end of the tick to notifications.
constexpr std::chrono::seconds kNotificationReserve(20);
constexpr std::size_t kIntentBytes = 12;

bool IsKillWritten(const std::string& outcome) {
  return outcome == "enforced" || outcome == "recorded_only";
}

// Returns the outcome of the recorded kill, or else the one that a kill would have now.
std::string KillOutcomeOf(const Reaction& reaction, KillSwitch kill_switch) {
  const char* written = kill_switch == KillSwitch::kServed ? "enforced" : "recorded_only";
  if (!reaction.kill_source) {
    return reaction.verdict == "killed" ? written : "";
  }
  const bool is_trusted =
      GUARD("controller.gateway-only", *reaction.kill_source == evidence::kGateway);
  const auto done = reaction.done.find("kill");
  if (done == reaction.done.end()) {
    if (kill_switch == KillSwitch::kNotConfigured) {
      return "not_configured";
    }
    return is_trusted ? written : "not_gateway_evidence";
  }
  if (done->second.empty() || IsKillWritten(done->second)) {
    return written;
  }
  // An imported log may give the reason in words of its own.
  return is_trusted || done->second == "not_configured" ? "not_configured" : "not_gateway_evidence";
}

void SetUnlessEmpty(JsonObject& object, const char* name, const std::string& text) {
  if (!text.empty()) {
    object[name] = text;
  }
}

JsonObject EventOf(const Reaction& reaction, const std::string& kill_outcome,
                   const absl::Status& kill_error) {
  JsonObject event;
  SetUnlessEmpty(event, "rollout", reaction.rollout);
  event["experiment"] = reaction.experiment;
  SetUnlessEmpty(event, "axis", reaction.axis);
  event["verdict"] = reaction.verdict;
  event["reason"] = reaction.reason;
  event["killed"] = kill_outcome == "enforced";
  SetUnlessEmpty(event, "killOutcome", kill_outcome);
  SetUnlessEmpty(event, "killError", engine::MessageOf(kill_error));
  if (reaction.pull_request && reaction.done.contains(reaction.pr_key)) {
    SetUnlessEmpty(event, "prURL", reaction.done.at(reaction.pr_key));
  }
  event["report"] = reaction.report;
  return event;
}

// Effects with fewer attempts come first, so that one which hangs cannot starve the others. A
// notification comes right after its pull request.
std::vector<OutboxEntry*> InDeliveryOrder(std::map<std::string, OutboxEntry>& effects) {
  std::multimap<std::string, OutboxEntry*> ranked;
  for (auto& [id, effect] : effects) {
    if (effect.is_pending()) {
      const auto pull = effects.find(effect.follows);
      const bool follows = pull != effects.end() && pull->second.is_pending();
      ranked.emplace(absl::StrFormat("%010d %d %s %s", (follows ? pull->second : effect).attempts,
                                     !effect.is_urgent, effect.subject(), effect.channel),
                     &effect);
    }
  }
  std::vector<OutboxEntry*> order;
  order.reserve(ranked.size());
  for (const auto& [rank, effect] : ranked) {
    order.push_back(effect);
  }
  return order;
}

}  // namespace

// A Plan collects what one reaction changes. The outbox adopts it once it is committed.
struct Outbox::Plan {
  std::shared_ptr<const Reaction> reaction;
  Entries entries = {};
  Writes writes = {};
  std::vector<std::pair<OutboxEntry, Wanted>> effects = {};
};

Outbox::Outbox(const Setup& setup, Records& records, std::string policy_digest,
               std::map<std::string, OutboxEntry> effects, Entries& unrecorded)
    : setup_(setup),
      records_(records),
      policy_digest_(std::move(policy_digest)),
      effects_(std::move(effects)),
      unrecorded_(unrecorded) {}

absl::Status Outbox::Submit(Reaction reaction) {
  const auto kept = std::make_shared<const Reaction>(std::move(reaction));
  const std::string outcome = KillOutcomeOf(*kept, setup_.kill_switch);
  absl::Status status = CommitPlan(kept, outcome, absl::OkStatus());
  if (!status.ok() && kept->kill_source && !kept->done.contains("kill") && IsKillWritten(outcome)) {
    // People must learn of the rollback all the more. The next tick tries the kill again.
    status.Update(CommitPlan(kept, "failed", status));
  }
  return status;
}

absl::Status Outbox::CommitPlan(const std::shared_ptr<const Reaction>& reaction,
                                const std::string& kill_outcome, const absl::Status& kill_error) {
  const Entries& done = reaction->done;
  Plan plan{reaction, reaction->decision};
  std::erase_if(plan.entries, [&done](const auto& entry) { return done.contains(entry.first); });
  std::optional<Kill> kill;
  if (reaction->kill_source && kill_error.ok() &&
      GUARD("controller.kills-once", !done.contains("kill"))) {
    plan.entries["kill"] = kill_outcome == "enforced" ? "" : kill_outcome;
    if (IsKillWritten(kill_outcome)) {
      kill = {reaction->experiment, "rollback: " + reaction->reason};
    }
  }
  OutboxEntry effect;
  effect.noun = reaction->rollout.empty() ? "experiment" : "rollout";
  effect.target = reaction->rollout.empty() ? reaction->experiment : reaction->rollout;
  effect.verdict = reaction->verdict;
  effect.policy_digest = policy_digest_;
  effect.is_urgent = reaction->is_urgent;
  effect.created_at = setup_.clock->Now();
  if (reaction->pull_request && setup_.forge && !done.contains(reaction->pr_key)) {
    effect.follows = PlanEffect(reaction->pr_key, effect, plan);
  }
  effect.event = EventOf(*reaction, kill_outcome, kill_error);
  for (const auto& [channel, send] : setup_.channels) {
    effect.channel = channel;
    const std::string key = reaction->notify_key + ":" + channel;
    if (!done.contains(key) && !done.contains(reaction->notify_key)) {
      PlanEffect(key, effect, plan);
    }
  }
  ASSIGN_OR_RETURN(const Writes recorded, reaction->record(plan.entries));
  plan.writes.insert(plan.writes.begin(), recorded.begin(), recorded.end());
  RETURN_IF_ERROR(records_.Commit(plan.writes, kill));
  if (kill) {
    engine::Log(
        engine::Severity::kWarning, "the controller killed an experiment",
        {{"experiment", kill->experiment}, {"reason", kill->reason}, {"policy", policy_digest_}});
  }
  for (const auto& [planned, wanted] : plan.effects) {
    effects_[planned.id] = planned;
    wanted_[planned.id] = wanted;
  }
  return absl::OkStatus();
}

// Returns the effect's id.
std::string Outbox::PlanEffect(const std::string& key, OutboxEntry effect, Plan& plan) const {
  const auto intent = plan.reaction->done.find("intent:" + key);
  // An imported intent may lack a usable key.
  const bool is_new = intent == plan.reaction->done.end() ||
                      !engine::CheckDocumentId({kEffectKind, intent->second}).ok();
  if (GUARD("controller.same-key", is_new)) {
    std::string bytes(kIntentBytes, '\0');
    setup_.random->Fill(bytes.data(), bytes.size());
    plan.entries["intent:" + key] = effect.id = engine::ToHex(bytes);
  } else {
    effect.id = intent->second;
  }
  const auto stored = effects_.find(effect.id);
  if (stored == effects_.end() || stored->second.is_withdrawn) {
    plan.writes.push_back(effect.ToWrite());
  } else {
    // A retry tells what is known by now, such as a kill that has succeeded since.
    const OutboxEntry fresh = std::exchange(effect, stored->second);
    effect.event = fresh.event;
    effect.follows = fresh.follows.empty() ? effect.follows : fresh.follows;
  }
  if (effect.state == "done") {
    plan.entries[key] = effect.url;  // It was delivered while no reaction asked for it.
  }
  plan.effects.emplace_back(effect, Wanted{plan.reaction, key, !is_new});
  return effect.id;
}

void Outbox::Deliver(engine::Deadline deadline, const FailureSink& fail) {
  const auto forge_deadline =
      engine::Deadline::After(deadline.Remaining() - kNotificationReserve, *setup_.clock);
  for (OutboxEntry* effect : InDeliveryOrder(effects_)) {
    if (!records_.leads()) {
      return;
    }
    const absl::Status status = unrecorded_.contains(effect->id) ? RecordSuccess(*effect)
                                : effect->is_pull_request()      ? Open(*effect, forge_deadline)
                                                                 : Notify(*effect, deadline);
    if (!status.ok()) {
      effect->last_error = engine::MessageOf(status);
      fail(effect->subject(), status);
    }
  }
  for (const auto& [id, effect] : effects_) {
    // An effect that is still wanted must stay, or it would begin again.
    if (!effect.is_pending() && IsOlder(effect.ended_at, kEffectRetention) &&
        !wanted_.contains(id) && !unjudged_.contains(effect.subject())) {
      records_.Defer({Stream::kControllerState, {kEffectKind, id}, std::nullopt});
    }
  }
}

absl::Status Outbox::Open(OutboxEntry& effect, engine::Deadline deadline) {
  const auto wanted = wanted_.find(effect.id);
  if (wanted == wanted_.end()) {
    if (!unjudged_.contains(effect.subject())) {
      return Retire(effect, deadline);
    }
    return IsOlder(effect.created_at, kRetryPeriod)
               ? RecordFailure(effect, absl::UnavailableError("the verdict cannot be confirmed"))
               : absl::OkStatus();
  }
  return Attempt(effect, deadline, [&](const auto& limit) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(proposals::PullRequest request, *wanted->second.reaction->pull_request);
    request.intent = effect.id;
    request.has_marker = true;
    request.is_repeated = GUARD_AGAINST("controller.looks-up", wanted->second.is_repeated);
    return setup_.forge(request, limit);
  });
}

// Ends a pull request that nothing asks for any more. An earlier attempt may have opened it without
// learning so, and then its event is still due.
absl::Status Outbox::Retire(OutboxEntry& effect, engine::Deadline deadline) {
  if (setup_.search && !GUARD("controller.last-look", effect.attempts == 0)) {
    bool is_absent = false;
    absl::Status status = Attempt(effect, deadline, [&](const proposals::Limit& limit) {
      const absl::StatusOr<std::string> url = setup_.search(effect.id, limit);
      is_absent = url.ok() && url->empty();
      return is_absent ? absl::NotFoundError("no pull request was opened") : url;
    });
    if (!is_absent && effect.state != "abandoned") {
      return status;
    }
  }
  return Withdraw(effect,
                  setup_.forge ? "the verdict no longer applies" : "pull requests are turned off");
}

// A notification reports what has happened, so it is still sent after the policy has moved on.
absl::Status Outbox::Notify(OutboxEntry& effect, engine::Deadline deadline) {
  const auto channel = setup_.channels.find(effect.channel);
  if (channel == setup_.channels.end()) {
    return Withdraw(effect, "the channel is no longer configured");
  }
  JsonObject event = effect.event;
  event["id"] = effect.id;
  event["at"] = engine::FormatTimestamp(effect.created_at);
  if (const auto found = effects_.find(effect.follows); found != effects_.end()) {
    const OutboxEntry& pull = found->second;
    if (!GUARD("controller.event-waits", effect.is_urgent || !pull.is_pending())) {
      return absl::OkStatus();
    }
    if (pull.is_withdrawn && !effect.is_urgent && !wanted_.contains(effect.id)) {
      return Withdraw(effect, "the verdict no longer applies");
    }
    SetUnlessEmpty(event, "prURL", pull.url);
    SetUnlessEmpty(event, "prError", pull.url.empty() ? pull.last_error : "");
  }
  return Attempt(effect, deadline, [&](const auto& limit) -> absl::StatusOr<std::string> {
    RETURN_IF_ERROR(channel->second(event, limit));
    return "";
  });
}

absl::Status Outbox::Attempt(OutboxEntry& effect, engine::Deadline deadline, const Call& call) {
  const engine::Duration patience = effect.is_pull_request() ? kForgePatience : kChannelPatience;
  engine::Duration& wasted = wasted_[effect.channel];
  if (deadline.HasPassed() || !GUARD("controller.patience", wasted < patience)) {
    return absl::DeadlineExceededError(
        absl::StrFormat("the tick had no time left for the %s",
                        effect.is_pull_request() ? "pull request" : "notification"));
  }
  // This commit also proves that the lease is still ours.
  ++effect.attempts;
  if (absl::Status counted = records_.Commit({effect.ToWrite()});
      !GUARD("controller.intent-first", counted.ok())) {
    return counted;
  }
  const proposals::Limit limit =
      records_.LimitAt(deadline.EarlierOf(engine::Deadline::After(patience, *setup_.clock)));
  RETURN_IF_ERROR(limit.Check());
  const engine::Duration began = setup_.clock->SinceBoot();
  const absl::StatusOr<std::string> url = call(limit);
  if (url.ok()) {
    unrecorded_[effect.id] = *url;
    return RecordSuccess(effect);
  }
  wasted += setup_.clock->SinceBoot() - began;
  return records_.leads() ? RecordFailure(effect, url.status()) : url.status();
}

absl::Status Outbox::RecordSuccess(OutboxEntry& effect) {
  effect.state = "done";
  effect.url = unrecorded_[effect.id];
  effect.last_error.clear();
  effect.ended_at = setup_.clock->Now();
  Writes writes;
  if (const auto wanted = wanted_.find(effect.id); wanted != wanted_.end()) {
    ASSIGN_OR_RETURN(writes, wanted->second.reaction->record({{wanted->second.key, effect.url}}));
  }
  writes.push_back(effect.ToWrite());
  RETURN_IF_ERROR(records_.Commit(writes));
  unrecorded_.erase(effect.id);
  return absl::OkStatus();
}

absl::Status Outbox::RecordFailure(OutboxEntry& effect, const absl::Status& why) {
  effect.last_error = engine::MessageOf(why);
  // The time that a notification waited for its pull request does not count against it.
  const auto pull = effects_.find(effect.follows);
  const bool has_waited = pull != effects_.end() && !effect.is_urgent;
  if (IsOlder(effect.created_at, kRetryPeriod) &&
      GUARD("controller.own-day", !has_waited || IsOlder(pull->second.ended_at, kRetryPeriod))) {
    effect.state = "abandoned";
    effect.last_error = "given up after 24 hours: " + effect.last_error;
    effect.ended_at = setup_.clock->Now();
  }
  records_.Defer(effect.ToWrite());
  return {why.code(), effect.last_error};
}

absl::Status Outbox::Withdraw(OutboxEntry& effect, const std::string& why) {
  effect.state = "abandoned";
  effect.is_withdrawn = true;
  effect.last_error = why;
  effect.ended_at = setup_.clock->Now();
  records_.Defer(effect.ToWrite());
  return absl::OkStatus();
}

bool Outbox::IsOlder(engine::Timestamp time, std::chrono::microseconds age) const {
  return setup_.clock->Now().micros - time.micros >= age.count();
}

}  // namespace api::controller
