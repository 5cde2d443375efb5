#include "api/control/controller/controller.h"

#include "api/policy/evidence/verdicts_file.h"
#include "engine/base/backoff.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::controller {
namespace {

// These count from the start of a tick. The rest of its two minutes is for the last commit.
constexpr std::chrono::seconds kExperimentsEnd(50);
constexpr std::chrono::seconds kRolloutsEnd(70);
constexpr std::chrono::seconds kDeliveryEnd(115);
// A slow tick shows its verdicts, and learns of kills, at least this often.
constexpr std::chrono::seconds kFlushInterval(2);

// A Round judges all experiments or all rollouts by name. If the time for evidence runs out, it
// stores where the next round starts, so that none of them starves under any leader.
struct Round {
  void Run(Tick& tick, engine::Deadline tick_end, const FailureSink& fail);

  std::string noun;
  policy::Names names;
  engine::Deadline deadline;
  absl::Status (*judge)(Tick& tick, const std::string& name);
};

void Round::Run(Tick& tick, engine::Deadline tick_end, const FailureSink& fail) {
  const engine::DocumentId cursor{"tick-cursor", noun};
  const auto first = tick.records.Find(Stream::kControllerState, cursor).value_or(std::nullopt);
  if (GUARD_AGAINST("controller.takes-turns", first)) {
    std::rotate(names.begin(), std::lower_bound(names.begin(), names.end(), *first), names.end());
  }
  tick.limit = tick.records.LimitAt(deadline);
  const engine::Duration fair_share = deadline.Remaining() / 2;
  auto flush_at = engine::Deadline::After(kFlushInterval, *tick.setup.clock);
  std::optional<std::string> next;
  for (const std::string& name : names) {
    const bool starts_late = deadline.Remaining() < fair_share;
    absl::Status status = tick.records.LimitAt(tick_end).Check();
    status = status.ok() ? judge(tick, name) : status;
    if (!status.ok()) {
      const std::string subject = noun + " " + name;
      tick.outbox.Keep(subject);
      fail(subject, status);
      if (!next && starts_late && deadline.HasPassed()) {
        next = name;
      }
    }
    if (flush_at.HasPassed()) {
      tick.records.Flush();
      flush_at = engine::Deadline::After(kFlushInterval, *tick.setup.clock);
    }
  }
  if (next != first) {
    tick.records.Defer({Stream::kControllerState, cursor, next});
  }
}

policy::Names RunningExperimentsOf(const policy::Policy& org) {
  policy::Names names;
  for (const auto& [name, index] : org.index.experiments) {
    if (org.experiments[index].status == "running") {
      names.push_back(name);
    }
  }
  return names;
}

}  // namespace

absl::Status Controller::RunTick(TermStore& store, const policy::Policy* policy) {
  absl::Status first;
  const FailureSink fail = [&](const std::string& subject, const absl::Status& why) {
    // Everything fails after the end of a term, which is reported once below.
    if (!why.ok() && store.leads()) {
      ++counters_.errors;
      const std::string error = engine::MessageOf(why);
      engine::Log(engine::Severity::kWarning, "a step of the controller failed",
                  {{"subject", subject}, {"error", error}});
      first.Update(absl::UnavailableError(subject + ": " + error));
    }
  };
  fail("tick", policy == nullptr ? absl::UnavailableError("no policy is loaded (--policy-dir)")
                                 : JudgeAndDeliver(store, *policy, fail));
  ++counters_.ticks;
  return store.leads() ? first : absl::CancelledError("the term ended during the tick");
}

absl::Status Controller::JudgeAndDeliver(TermStore& store, const policy::Policy& policy,
                                         const FailureSink& fail) {
  const auto end = engine::Deadline::After(kDeliveryEnd, *setup_.clock);
  const auto experiments_end = engine::Deadline::After(kExperimentsEnd, *setup_.clock);
  const auto rollouts_end = engine::Deadline::After(kRolloutsEnd, *setup_.clock);
  ASSIGN_OR_RETURN(const engine::ViewPtr view, store.CatchUp());
  ASSIGN_OR_RETURN(auto entries, ReadOutbox(*view));
  Records records(store, view);
  RETURN_IF_ERROR(policy_order_.Admit(records, policy, *setup_.clock));
  Outbox outbox(setup_, records, policy.digest, std::move(entries), unrecorded_);
  Tick tick{setup_, policy, records, outbox};

  Round experiments{"experiment", RunningExperimentsOf(policy), experiments_end, TickExperiment};
  Round rollouts{"rollout", {}, rollouts_end, TickRollout};
  for (const auto& [name, index] : policy.index.rollouts) {
    rollouts.names.push_back(name);
    if (const JsonValue& json = policy.rollouts[index].json; TextAt(json, "status") == "active") {
      tick.active_rollouts[TextAt(json, "experiment")].push_back(name);
    }
  }
  fail("runs of experiments", FollowRuns(tick));
  experiments.Run(tick, end, fail);
  rollouts.Run(tick, end, fail);
  records.Flush();
  fail("--verdicts-file", Publish(tick));
  outbox.Deliver(end, fail);
  records.Flush();
  return records.flush_status();
}

absl::Status Controller::Publish(const Tick& tick) {
  for (const evidence::Report& report : tick.reports) {
    for (std::size_t i = 0; i < std::size(Counters::kVerdicts); ++i) {
      counters_.verdicts[i] += report.verdict == Counters::kVerdicts[i] ? 1 : 0;
    }
  }
  return setup_.verdicts_file.empty() || tick.reports.empty() || !tick.records.leads()
             ? absl::OkStatus()
             : evidence::UpsertVerdicts(setup_.verdicts_file, tick.reports);
}

engine::Duration PauseAfter(int failures, engine::Duration interval) {
  if (failures == 0) {
    return interval;
  }
  return std::min(interval, engine::NthPause<engine::Duration>(failures, std::chrono::seconds(15),
                                                               std::chrono::minutes(15)));
}

}  // namespace api::controller
