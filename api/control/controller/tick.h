// Tick is what experiments and rollouts are judged with. One thread.
//
// A tick first judges and kills, and only then opens pull requests and notifies. A forge or a
// receiver that hangs therefore delays no kill.

#pragma once

#include "api/control/controller/outbox.h"
#include "api/policy/evidence/evaluate.h"

namespace api::controller {

struct Tick {
  // Returns the reason of the kill if the experiment is killed and a kill switch is configured.
  // Fails if the kill list is unreadable.
  absl::StatusOr<std::optional<std::string>> KillOf(const std::string& experiment) const;
  // Blocks on the evidence. Fails at once if the time for that is over.
  absl::StatusOr<evidence::Report> Evaluate(const evidence::Plan& plan) const;

  const Setup& setup;
  const policy::Policy& policy;
  Records& records;
  Outbox& outbox;
  // Bounds the queries for evidence. The next tick starts with what was left out.
  proposals::Limit limit = {};
  std::vector<evidence::Report> reports = {};  // TickExperiment adds what it has evaluated.
};

// Removes the recorded actions of all experiments that do not run, so that a later run acts afresh.
absl::Status ForgetEndedRuns(Tick& tick);

// These judge a running experiment (docs/controller.md) or any rollout (docs/rollouts.md), and
// submit its Reaction. After an error the subject's pending entries stay in the outbox. After a
// success, those that it did not submit again are withdrawn.
absl::Status TickExperiment(Tick& tick, const std::string& name);
absl::Status TickRollout(Tick& tick, const std::string& name);

}  // namespace api::controller
