// Outbox kills, opens pull requests and notifies for experiments and rollouts alike. It lives for
// one tick. One thread; calls block.
//
// An effect is committed with its intent before the first attempt, and every attempt carries the
// same key. Each tick retries what is pending, until an attempt fails after 24 hours.

#pragma once

#include <set>

#include "api/control/controller/outbox_entry.h"
#include "api/control/controller/reaction.h"

namespace api::controller {

// Reports that the work on something, such as `experiment opus-canary`, failed.
using FailureSink = std::function<void(const std::string& subject, const absl::Status& why)>;

class Outbox {
 public:
  // `unrecorded` outlives the tick. It holds the results of effects that the store did not take.
  Outbox(const Setup& setup, Records& records, std::string policy_digest,
         std::map<std::string, OutboxEntry> effects, Entries& unrecorded);

  // Commits the decision, the kill and the intents in one transaction, and writes nothing if they
  // are all there. If the kill fails, it commits the rest and returns the kill's error.
  absl::Status Submit(Reaction reaction);
  // Keeps the pending effects of a subject that could not be judged.
  void Keep(const std::string& subject) { unjudged_.insert(subject); }
  // Attempts each pending effect once. Call it after all reactions have been submitted.
  void Deliver(engine::Deadline deadline, const FailureSink& fail);

 private:
  // An effect is wanted if a reaction of this tick asked for it.
  struct Wanted {
    std::shared_ptr<const Reaction> reaction;
    std::string key;
    bool is_repeated = false;
  };
  struct Plan;

  absl::Status CommitPlan(const std::shared_ptr<const Reaction>& reaction,
                          const std::string& kill_outcome, const absl::Status& kill_error);
  std::string PlanEffect(const std::string& key, OutboxEntry effect, Plan& plan) const;

  absl::Status Open(OutboxEntry& effect, engine::Deadline deadline);
  absl::Status Retire(OutboxEntry& effect, engine::Deadline deadline);
  absl::Status Notify(OutboxEntry& effect, engine::Deadline deadline);
  using Call = std::function<absl::StatusOr<std::string>(const proposals::Limit&)>;
  absl::Status Attempt(OutboxEntry& effect, engine::Deadline deadline, const Call& call);
  absl::Status RecordSuccess(OutboxEntry& effect);
  absl::Status RecordFailure(OutboxEntry& effect, const absl::Status& why);
  absl::Status Withdraw(OutboxEntry& effect, const std::string& why);
  bool IsOlder(engine::Timestamp time, std::chrono::microseconds age) const;

  const Setup& setup_;
  Records& records_;
  const std::string policy_digest_;
  std::map<std::string, OutboxEntry> effects_;
  Entries& unrecorded_;
  std::map<std::string, Wanted> wanted_;
  std::set<std::string> unjudged_;
  // This is the time that failed attempts took, by channel. The forge has the empty name.
  std::map<std::string, engine::Duration> wasted_;
};

}  // namespace api::controller
