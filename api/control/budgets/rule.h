// BudgetRule is one budget of the policy, and maps usage to its counters. Immutable; never blocks.

#pragma once

#include "api/control/budgets/bodies.h"
#include "api/control/budgets/window.h"
#include "api/policy/policy.h"

namespace api {

struct BudgetRule {
  std::string name;
  std::string scope;
  policy::NameIndex groups;  // Each has its position in the policy's list.
  policy::NameSet rings;
  BudgetWindow window;
  std::string window_name;
  std::string period;
  engine::Spend limit;
  // In `limit`, zero means no limit. This says that the policy's limit is 0, so nothing is allowed.
  bool is_closed = false;
  bool enforces = false;
  std::string alerts_json;
  double first_alert = 0.8;

  // Returns the keys of the counters that the spender's calls count in.
  std::vector<std::string> KeysFor(const Spender& spender) const;
  // Whether a call can count in a counter with this key.
  bool HasKey(const std::string& key) const;
  // Whether a call is refused after this much was spent.
  bool Stops(engine::Spend spent) const { return enforces && (is_closed || spent.Reaches(limit)); }
  // Returns the used fraction of the nearer limit.
  double UsedShare(engine::Spend spent) const;
  // Returns the keys that are listed even without spending.
  std::vector<std::string> StandingKeys(const policy::Policy& policy) const;
};

using BudgetRules = std::vector<BudgetRule>;

// Loading has given each faulty budget a usable name, scope and window (api/policy/faults.h).
BudgetRules BudgetRulesOf(const policy::Policy& policy);

// Fails with kInvalidArgument if the report would change too many buckets for one transaction.
absl::StatusOr<engine::BudgetBatch> BatchOfUsage(const BudgetRules& rules,
                                                 const UsageReport& report, engine::Timestamp now);

}  // namespace api
