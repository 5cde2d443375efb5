// BudgetService answers the budget routes from the policy and the store's counters.
// Thread-safe. Calls block on the store.

#pragma once

#include "api/control/budgets/tally.h"
#include "api/control/shared/gateway_gate.h"

namespace api {

class BudgetService {
 public:
  // A handler returns the client's mistakes as responses, and the store's failures as errors.
  using Handler = absl::StatusOr<Response> (BudgetService::*)(const Call&, const BudgetRules&);

  BudgetService(Host& host, GatewayGate& gateways);

  Response Serve(Handler handler, const Call& call);
  absl::StatusOr<Response> Check(const Call& call, const BudgetRules& rules);
  absl::StatusOr<Response> Usage(const Call& call, const BudgetRules& rules);
  absl::StatusOr<Response> List(const Call& call, const BudgetRules& rules);
  absl::StatusOr<Response> Correct(const Call& call, const BudgetRules& rules);

  // Whether a budget with `action: enforce` applies. The policy may be null. Never blocks.
  bool Enforces(const std::shared_ptr<const policy::Policy>& policy, const Spender& spender);
  // Returns the name of such a budget that is used up, or an empty text. It asks the store only if
  // one applies.
  absl::StatusOr<std::string> FindUsedUp(const std::shared_ptr<const policy::Policy>& policy,
                                         const Spender& spender, engine::Deadline deadline);

  // Does nothing without a policy, because only that says which buckets still count. One thread.
  void Prune(const std::shared_ptr<const policy::Policy>& policy);

 private:
  std::shared_ptr<const BudgetRules> RulesOf(const std::shared_ptr<const policy::Policy>& policy);
  absl::StatusOr<std::vector<BudgetTally>> TalliesOf(const BudgetRules& rules,
                                                     const Spender& spender, engine::Timestamp& now,
                                                     engine::Deadline deadline);
  absl::StatusOr<JsonObject> Reserve(const BudgetCheck& check,
                                     const std::vector<BudgetTally>& tallies, engine::Timestamp now,
                                     engine::Deadline deadline);
  // Fills `to_keep_` after a change of the policy, and again while other replicas may still write
  // by the policy before it.
  absl::Status FindCarried(const std::shared_ptr<const BudgetRules>& rules);
  // Returns whether work is left.
  absl::StatusOr<bool> PruneSome(engine::Deadline deadline);
  void NoteFailure(const absl::Status& status);

  engine::Budgets* const store_;
  engine::Committer& committer_;
  GatewayGate& gateways_;
  LabeledCounter batches_;
  LabeledCounter records_;
  LabeledCounter reservations_;
  LabeledCounter pruned_;
  LabeledCounter errors_;
  // Only Prune uses these three.
  std::shared_ptr<const BudgetRules> kept_rules_;
  engine::Timestamp kept_at_;
  std::vector<engine::BudgetBucket> to_keep_;
  engine::Mutex mutex_;
  std::vector<engine::BudgetBucket> stored_marks_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<const policy::Policy> policy_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<const BudgetRules> rules_ ABSL_GUARDED_BY(mutex_);
  std::map<absl::StatusCode, engine::Duration> next_log_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api
