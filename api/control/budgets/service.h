// BudgetService answers the budget routes from the policy and the store's counters.
// Thread-safe. Calls block on the store.

#pragma once

#include "api/control/budgets/rule.h"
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

  void Prune();

 private:
  std::shared_ptr<const BudgetRules> RulesOf(const std::shared_ptr<const policy::Policy>& policy);
  // `refusing` has the indexes of the counters that are known to refuse.
  absl::StatusOr<JsonObject> Reserve(const engine::BudgetReservation& reservation,
                                     std::vector<std::size_t> refusing, engine::Deadline deadline);
  void NoteFailure(const absl::Status& status);

  engine::Budgets* const store_;
  GatewayGate& gateways_;
  LabeledCounter batches_;
  LabeledCounter records_;
  LabeledCounter reservations_;
  LabeledCounter pruned_;
  LabeledCounter errors_;
  engine::Mutex mutex_;
  std::shared_ptr<const policy::Policy> policy_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<const BudgetRules> rules_ ABSL_GUARDED_BY(mutex_);
  std::map<absl::StatusCode, engine::Duration> next_log_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api
