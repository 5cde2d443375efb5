// Outbox kills, opens pull requests and notifies for experiments and rollouts alike. It lives for
// one tick. One thread; calls block.
//
// An entry is committed with its intent before the first attempt, and every attempt carries the
// same id. Each tick retries what is pending, until an attempt fails after 24 hours.

#pragma once

#include <set>

#include "api/control/controller/outbox_entry.h"
#include "api/control/controller/reaction.h"

namespace api::controller {

// Reports that the work on something, such as `experiment opus-canary`, failed.
using FailureSink = std::function<void(const std::string& subject, const absl::Status& why)>;

class Outbox {
 public:
  // `unrecorded` outlives the tick. It holds the results of entries that the store did not take.
  Outbox(const Setup& setup, Records& records, std::string policy_digest,
         std::map<std::string, OutboxEntry> entries, TextMap& unrecorded)
      : setup_(setup),
        records_(records),
        policy_digest_(std::move(policy_digest)),
        entries_(std::move(entries)),
        unrecorded_(unrecorded) {}

  // Commits the decision, the kill and the intents in one transaction, and writes nothing if they
  // are all there. If the kill fails, it commits the rest and returns the kill's error.
  absl::Status Submit(Reaction reaction);
  // Keeps the pending entries of a subject that could not be judged.
  void Keep(const std::string& subject) { unjudged_.insert(subject); }
  // Attempts each pending entry once. Call it after all reactions have been submitted.
  void Deliver(engine::Deadline deadline, const FailureSink& fail);

 private:
  // An entry is wanted if a reaction of this tick asked for it.
  struct Wanted {
    std::shared_ptr<const Reaction> reaction;
    ActionKey key;
    bool is_repeated = false;
  };
  struct Plan;
  struct Attempt {
    proposals::Limit limit;
    engine::Duration began;
  };

  absl::Status CommitPlan(const std::shared_ptr<const Reaction>& reaction,
                          const std::string& kill_outcome, const absl::Status& kill_error);
  std::string PlanEntry(const ActionKey& key, OutboxEntry entry, Plan& plan) const;

  absl::Status Open(OutboxEntry& entry, engine::Deadline deadline);
  absl::Status Retire(OutboxEntry& entry, engine::Deadline deadline);
  absl::Status Notify(OutboxEntry& entry, engine::Deadline deadline);
  absl::StatusOr<Attempt> BeginAttempt(OutboxEntry& entry, engine::Deadline deadline);
  absl::Status EndAttempt(OutboxEntry& entry, const Attempt& attempt,
                          const absl::StatusOr<std::string>& url);
  absl::Status RecordSuccess(OutboxEntry& entry);
  absl::Status RecordFailure(OutboxEntry& entry, const absl::Status& why);
  absl::Status Withdraw(OutboxEntry& entry, const std::string& why);
  bool IsOlder(engine::Timestamp time, std::chrono::microseconds age) const {
    return setup_.clock->Now().micros - time.micros >= age.count();
  }

  const Setup& setup_;
  Records& records_;
  const std::string policy_digest_;
  std::map<std::string, OutboxEntry> entries_;
  TextMap& unrecorded_;
  std::map<std::string, Wanted> wanted_;
  std::set<std::string> unjudged_;
  // This is the time that failed attempts took, by channel. The forge has the empty name.
  std::map<std::string, engine::Duration> wasted_;
};

}  // namespace api::controller
