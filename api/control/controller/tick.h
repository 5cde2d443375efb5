// Tick is what experiments and rollouts are judged with. One thread.
//
// A tick first judges and kills, and only then opens pull requests and notifies. A forge or a
// receiver that hangs therefore delays no kill.

#pragma once

#include "api/control/controller/outbox.h"
#include "api/policy/evidence/evaluate.h"
#include "api/policy/evidence/run.h"
#include "projections/kill_list.h"

namespace api::controller {

struct Tick {
  // Returns the kill if the experiment is killed and a kill switch is configured.
  // Fails if the kill list is unreadable.
  absl::StatusOr<std::optional<projections::Killed>> KillOf(const std::string& experiment) const;
  // Returns when the experiment's run began. Fails if FollowRuns could not record that.
  absl::StatusOr<std::optional<engine::Timestamp>> StartOfRun(const std::string& experiment) const;
  // Blocks on the evidence. Fails at once if the time for that is over.
  absl::StatusOr<evidence::Report> Evaluate(const evidence::Plan& plan) const;

  const Setup& setup;
  const policy::Policy& policy;
  Records& records;
  Outbox& outbox;
  // Bounds the queries for evidence. The next tick starts with what was left out.
  proposals::Limit limit = {};
  std::vector<evidence::Report> reports = {};  // TickExperiment adds what it has evaluated.
  std::map<std::string, evidence::ExperimentRun> runs = {};   // FollowRuns fills it.
  std::map<std::string, policy::Names> active_rollouts = {};  // The keys name their experiments.
};

// Records which runs have begun or ended. It removes the actions of those that have ended, so that
// a later run acts afresh.
absl::Status FollowRuns(Tick& tick);

// A Cover says how far an active rollout looks after its running experiment.
struct Cover {
  // The rollout judges the metrics in this tick, or has asked for the kill in this run.
  bool is_whole = false;
  // The rollout has halted for a failure in this source and metric. No metric stands for all.
  std::string source = {};
  std::string metric = {};
};
Cover CoverOf(const Tick& tick, const std::string& name);

// These judge a running experiment (docs/control-plane/experiments.md) or any rollout
// (docs/control-plane/rollouts.md), and submit its Reaction. After an error the subject's pending
// entries stay in the outbox. After a success, those that it did not submit again are withdrawn.
absl::Status TickExperiment(Tick& tick, const std::string& name);
absl::Status TickRollout(Tick& tick, const std::string& name);

}  // namespace api::controller
