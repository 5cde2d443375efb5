// Controller runs ticks. It starts no thread and never sleeps; leader.h calls it on a schedule.

#pragma once

#include <atomic>

#include "api/control/controller/policy_order.h"
#include "api/control/controller/tick.h"

namespace api::controller {

// Thread-safe.
struct Counters {
  static constexpr const char* kVerdicts[] = {"continue", "expired", "promote", "rollback"};

  std::atomic<std::uint64_t> ticks = 0;  // A tick counts when it has ended.
  std::atomic<std::uint64_t> errors = 0;
  std::atomic<std::uint64_t> verdicts[std::size(kVerdicts)] = {};
};

// One thread.
class Controller {
 public:
  explicit Controller(Setup setup) : setup_(std::move(setup)) {}

  // Judges the experiments and then the rollouts, and delivers the outbox. Blocks for up to two
  // minutes. A failure does not stop the rest; each is logged and counted, and the first is
  // returned. A null policy is a failure.
  absl::Status RunTick(TermStore& store, const policy::Policy* policy);

  const Counters& counters() const { return counters_; }

 private:
  absl::Status JudgeAndDeliver(TermStore& store, const policy::Policy& policy,
                               const FailureSink& fail);
  // Counts the verdicts and copies them to the verdicts file.
  absl::Status Publish(const Tick& tick);

  const Setup setup_;
  Counters counters_;
  TextMap unrecorded_;
  PolicyOrder policy_order_;
};

// Returns the pause before the next tick, after `failures` ticks in a row have failed.
engine::Duration PauseAfter(int failures, engine::Duration interval);

}  // namespace api::controller
