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
constexpr std::chrono::days kEntryRetention(30);
// Once failed attempts have taken this long, the forge or the channel rests until the next tick.
constexpr std::chrono::seconds kForgePatience(60);
constexpr std::chrono::seconds kChannelPatience(20);
// Pull requests leave the end of the tick to notifications.
constexpr std::chrono::seconds kNotificationReserve(20);
// An event waits for its pull request through this many failures, or this long.
constexpr std::uint32_t kAwaitedAttempts = 3;
constexpr std::chrono::minutes kAwaitedTime(15);
constexpr std::size_t kIntentBytes = 12;

bool IsKillWritten(const std::string& outcome) {
  return outcome == "enforced" || outcome == "recorded_only";
}

// Returns the outcome of the recorded kill, or else the one that a kill would have now.
std::string KillOutcomeOf(const Reaction& reaction, KillSwitch kill_switch) {
  const char* written = kill_switch == KillSwitch::kServed ? "enforced" : "recorded_only";
  if (!reaction.asks_kill) {
    return reaction.verdict == "killed" ? written : "";
  }
  const bool is_trusted = GUARD("controller.gateway-only", reaction.source == evidence::kGateway);
  const auto done = reaction.Done({ActionKey::kKill});
  if (!done) {
    if (kill_switch == KillSwitch::kNotConfigured) {
      return "not_configured";
    }
    return is_trusted ? written : "not_gateway_evidence";
  }
  if (done->empty() || IsKillWritten(*done)) {
    return written;
  }
  // An imported log may give the reason in words of its own.
  return is_trusted || *done == "not_configured" ? "not_configured" : "not_gateway_evidence";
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
  if (reaction.pull_request) {
    SetUnlessEmpty(event, "prURL", reaction.Done({ActionKey::kPullRequest}).value_or(""));
  }
  event["report"] = reaction.report;
  return event;
}

// Entries with fewer attempts come first, so that one which hangs cannot starve the others. A
// notification comes right after its pull request.
auto InDeliveryOrder(std::map<std::string, OutboxEntry>& entries) {
  std::multimap<std::string, OutboxEntry*> ranked;
  for (auto& [id, entry] : entries) {
    if (entry.is_pending()) {
      const auto pull = entries.find(entry.follows);
      const bool follows = pull != entries.end() && pull->second.is_pending();
      ranked.emplace(absl::StrFormat("%010d %d %s %s", (follows ? pull->second : entry).attempts,
                                     !entry.is_urgent, entry.subject(), entry.channel),
                     &entry);
    }
  }
  return ranked;
}

}  // namespace

// A Plan collects what one reaction changes. The outbox adopts it once it is committed.
struct Outbox::Plan {
  std::shared_ptr<const Reaction> reaction;
  NewActions actions = {};
  Writes writes = {};
  std::vector<std::pair<OutboxEntry, Wanted>> entries = {};
};

absl::Status Outbox::Submit(Reaction reaction) {
  const auto kept = std::make_shared<const Reaction>(std::move(reaction));
  const std::string outcome = KillOutcomeOf(*kept, setup_.kill_switch);
  absl::Status status = CommitPlan(kept, outcome, absl::OkStatus());
  if (!status.ok() && kept->asks_kill && !kept->Done({ActionKey::kKill}) &&
      IsKillWritten(outcome)) {
    // People must learn of the rollback all the more. The next tick tries the kill again.
    status.Update(CommitPlan(kept, "failed", status));
  }
  return status;
}

absl::Status Outbox::CommitPlan(const std::shared_ptr<const Reaction>& reaction,
                                const std::string& kill_outcome, const absl::Status& kill_error) {
  Plan plan{reaction, reaction->decision};
  std::erase_if(plan.actions,
                [&](const auto& action) { return reaction->Done(action.first).has_value(); });
  std::optional<Kill> kill;
  if (reaction->asks_kill && kill_error.ok() &&
      GUARD("controller.kills-once", !reaction->Done({ActionKey::kKill}))) {
    plan.actions.emplace_back(ActionKey{ActionKey::kKill},
                              kill_outcome == "enforced" ? "" : kill_outcome);
    if (IsKillWritten(kill_outcome)) {
      kill = {reaction->experiment, "rollback: " + reaction->reason};
    }
  }
  OutboxEntry entry;
  entry.noun = reaction->rollout.empty() ? "experiment" : "rollout";
  entry.target = reaction->rollout.empty() ? reaction->experiment : reaction->rollout;
  entry.verdict = reaction->verdict;
  entry.policy_digest = policy_digest_;
  entry.is_urgent = reaction->halts;
  entry.created_at = setup_.clock->Now();
  if (reaction->pull_request && setup_.forge && !reaction->Done({ActionKey::kPullRequest})) {
    entry.follows = PlanEntry({ActionKey::kPullRequest}, entry, plan);
  }
  entry.event = EventOf(*reaction, kill_outcome, kill_error);
  for (const auto& [channel, send] : setup_.channels) {
    entry.channel = channel;
    const ActionKey key{ActionKey::kNotification, channel};
    if (!reaction->Done(key) && !reaction->Done({ActionKey::kNotification})) {
      PlanEntry(key, entry, plan);
    }
  }
  ASSIGN_OR_RETURN(const Writes recorded, reaction->Record(plan.actions, records_, *setup_.clock));
  plan.writes.insert(plan.writes.begin(), recorded.begin(), recorded.end());
  RETURN_IF_ERROR(records_.Commit(plan.writes, kill));
  if (kill) {
    engine::Log(
        engine::Severity::kWarning, "the controller killed an experiment",
        {{"experiment", kill->experiment}, {"reason", kill->reason}, {"policy", policy_digest_}});
  }
  for (const auto& [planned, wanted] : plan.entries) {
    entries_[planned.id] = planned;
    wanted_[planned.id] = wanted;
  }
  return absl::OkStatus();
}

// Returns the entry's id.
std::string Outbox::PlanEntry(const ActionKey& key, OutboxEntry entry, Plan& plan) const {
  const ActionKey intent{.kind = key.kind, .channel = key.channel, .is_intent = true};
  const std::optional<std::string> id = plan.reaction->Done(intent);
  // An imported intent may lack a usable id.
  const bool is_new = !id || !engine::CheckDocumentId({kOutboxKind, *id}).ok();
  if (GUARD("controller.same-key", is_new)) {
    std::string bytes(kIntentBytes, '\0');
    setup_.random->Fill(bytes.data(), bytes.size());
    entry.id = engine::ToHex(bytes);
    plan.actions.emplace_back(intent, entry.id);
  } else {
    entry.id = *id;
  }
  const auto stored = entries_.find(entry.id);
  if (stored == entries_.end() || stored->second.is_withdrawn) {
    plan.writes.push_back(entry.ToWrite());
  } else {
    // A retry tells what is known by now, such as a kill that has succeeded since.
    const OutboxEntry fresh = std::exchange(entry, stored->second);
    entry.event = fresh.event;
    entry.follows = fresh.follows.empty() ? entry.follows : fresh.follows;
  }
  if (entry.state == "done") {
    plan.actions.emplace_back(key, entry.url);  // It was delivered while no reaction asked for it.
  }
  plan.entries.emplace_back(entry, Wanted{plan.reaction, key, !is_new});
  return entry.id;
}

void Outbox::Deliver(engine::Deadline deadline, const FailureSink& fail) {
  const auto forge_deadline =
      engine::Deadline::After(deadline.Remaining() - kNotificationReserve, *setup_.clock);
  for (const auto& [rank, entry] : InDeliveryOrder(entries_)) {
    if (!records_.leads()) {
      return;
    }
    const absl::Status status = unrecorded_.contains(entry->id) ? RecordSuccess(*entry)
                                : entry->is_pull_request()      ? Open(*entry, forge_deadline)
                                                                : Notify(*entry, deadline);
    if (!status.ok()) {
      entry->last_error = engine::MessageOf(status);
      fail(entry->subject(), status);
    }
  }
  for (const auto& [id, entry] : entries_) {
    // An entry that is still wanted must stay, or it would begin again.
    if (!entry.is_pending() && IsOlder(entry.ended_at, kEntryRetention) && !wanted_.contains(id) &&
        !unjudged_.contains(entry.subject()) &&
        records_.ConfirmsAge(entry.ended_at, kEntryRetention)) {
      records_.Defer({Stream::kControllerState, {kOutboxKind, id}, std::nullopt});
    }
  }
}

absl::Status Outbox::Open(OutboxEntry& entry, engine::Deadline deadline) {
  const auto wanted = wanted_.find(entry.id);
  if (wanted == wanted_.end()) {
    if (!unjudged_.contains(entry.subject())) {
      return Retire(entry, deadline);
    }
    return IsOlder(entry.created_at, kRetryPeriod)
               ? RecordFailure(entry, absl::UnavailableError("the verdict cannot be confirmed"))
               : absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const Attempt attempt, BeginAttempt(entry, deadline));
  absl::StatusOr<proposals::PullRequest> request = *wanted->second.reaction->pull_request;
  if (!request.ok()) {
    return EndAttempt(entry, attempt, request.status());
  }
  request->intent = entry.id;
  request->has_marker = true;
  request->is_repeated = GUARD_AGAINST("controller.looks-up", wanted->second.is_repeated);
  return EndAttempt(entry, attempt, setup_.forge(*request, attempt.limit));
}

// Ends a pull request that nothing asks for any more. An earlier attempt may have opened it without
// learning so, and then its event is still due.
absl::Status Outbox::Retire(OutboxEntry& entry, engine::Deadline deadline) {
  if (setup_.search && GUARD_AGAINST("controller.last-look", entry.attempts != 0)) {
    ASSIGN_OR_RETURN(const Attempt attempt, BeginAttempt(entry, deadline));
    const absl::StatusOr<std::string> url = setup_.search(entry.id, attempt.limit);
    const bool is_absent = url.ok() && url->empty();
    absl::Status status = EndAttempt(
        entry, attempt, is_absent ? absl::NotFoundError("no pull request was opened") : url);
    if (!is_absent && entry.state != "abandoned") {
      return status;
    }
  }
  return Withdraw(entry,
                  setup_.forge ? "the verdict no longer applies" : "pull requests are turned off");
}

// A notification reports what has happened, so it is still sent after the policy has moved on.
absl::Status Outbox::Notify(OutboxEntry& entry, engine::Deadline deadline) {
  const auto channel = setup_.channels.find(entry.channel);
  if (channel == setup_.channels.end()) {
    return Withdraw(entry, "the channel is no longer configured");
  }
  JsonObject event = entry.event;
  event["id"] = entry.id;
  event["at"] = engine::FormatTimestamp(entry.created_at);
  if (const auto found = entries_.find(entry.follows); found != entries_.end()) {
    const OutboxEntry& pull = found->second;
    const bool has_waited_enough =
        GUARD_AGAINST("controller.event-goes",
                      wanted_.contains(entry.id) && (pull.attempts >= kAwaitedAttempts ||
                                                     IsOlder(pull.created_at, kAwaitedTime)));
    if (!entry.is_urgent && pull.is_pending() && !has_waited_enough) {
      return absl::OkStatus();
    }
    if (pull.is_withdrawn && !entry.is_urgent && !wanted_.contains(entry.id)) {
      return Withdraw(entry, "the verdict no longer applies");
    }
    SetUnlessEmpty(event, "prURL", pull.url);
    SetUnlessEmpty(event, "prError", pull.url.empty() ? pull.last_error : "");
  }
  ASSIGN_OR_RETURN(const Attempt attempt, BeginAttempt(entry, deadline));
  const absl::Status sent = channel->second(event, attempt.limit);
  return sent.ok() ? EndAttempt(entry, attempt, "") : EndAttempt(entry, attempt, sent);
}

absl::StatusOr<Outbox::Attempt> Outbox::BeginAttempt(OutboxEntry& entry,
                                                     engine::Deadline deadline) {
  const engine::Duration patience = entry.is_pull_request() ? kForgePatience : kChannelPatience;
  if (deadline.HasPassed() ||
      GUARD_AGAINST("controller.patience", wasted_[entry.channel] >= patience)) {
    return absl::DeadlineExceededError(
        absl::StrFormat("the tick had no time left for the %s",
                        entry.is_pull_request() ? "pull request" : "notification"));
  }
  // This commit also proves that the lease is still ours.
  ++entry.attempts;
  if (absl::Status counted = records_.Commit({entry.ToWrite()});
      GUARD_AGAINST("controller.intent-first", !counted.ok())) {
    return counted;
  }
  const proposals::Limit limit =
      records_.LimitAt(deadline.EarlierOf(engine::Deadline::After(patience, *setup_.clock)));
  RETURN_IF_ERROR(limit.Check());
  return Attempt{limit, setup_.clock->SinceBoot()};
}

absl::Status Outbox::EndAttempt(OutboxEntry& entry, const Attempt& attempt,
                                const absl::StatusOr<std::string>& url) {
  if (url.ok()) {
    unrecorded_[entry.id] = *url;
    return RecordSuccess(entry);
  }
  wasted_[entry.channel] += setup_.clock->SinceBoot() - attempt.began;
  return records_.leads() ? RecordFailure(entry, url.status()) : url.status();
}

absl::Status Outbox::RecordSuccess(OutboxEntry& entry) {
  entry.state = "done";
  entry.url = unrecorded_[entry.id];
  entry.last_error.clear();
  entry.ended_at = setup_.clock->Now();
  Writes writes;
  if (const auto wanted = wanted_.find(entry.id); wanted != wanted_.end()) {
    const auto& [reaction, key, is_repeated] = wanted->second;
    ASSIGN_OR_RETURN(writes, reaction->Record({{key, entry.url}}, records_, *setup_.clock));
  }
  writes.push_back(entry.ToWrite());
  RETURN_IF_ERROR(records_.Commit(writes));
  unrecorded_.erase(entry.id);
  return absl::OkStatus();
}

absl::Status Outbox::RecordFailure(OutboxEntry& entry, const absl::Status& why) {
  entry.last_error = engine::MessageOf(why);
  // The time that a notification waited for its pull request does not count against it.
  const auto pull = entries_.find(entry.follows);
  const bool has_waited = pull != entries_.end() && !entry.is_urgent;
  if (IsOlder(entry.created_at, kRetryPeriod) &&
      records_.ConfirmsAge(entry.created_at, kRetryPeriod) &&
      GUARD("controller.own-day", !has_waited || IsOlder(pull->second.ended_at, kRetryPeriod))) {
    entry.state = "abandoned";
    entry.last_error = "given up after 24 hours: " + entry.last_error;
    entry.ended_at = setup_.clock->Now();
  }
  records_.Defer(entry.ToWrite());
  return {why.code(), entry.last_error};
}

absl::Status Outbox::Withdraw(OutboxEntry& entry, const std::string& why) {
  entry.state = "abandoned";
  entry.is_withdrawn = true;
  entry.last_error = why;
  entry.ended_at = setup_.clock->Now();
  records_.Defer(entry.ToWrite());
  return absl::OkStatus();
}

}  // namespace api::controller
