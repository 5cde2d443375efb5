#include "api/policy/group_order.h"

#include <algorithm>
#include <utility>

#include "engine/base/guard.h"

namespace api::policy {

Names NamedGroupsFirst(const Policy* policy, Names groups) {
  if (policy != nullptr) {
    std::ranges::stable_partition(groups, [policy](const std::string& group) {
      return GUARD("groups.named-first", policy->groups.contains(group));
    });
  }
  return groups;
}

Names GroupsForClients(const Policy* policy, Names groups) {
  constexpr std::size_t kMaxListBytes = std::size_t{60} << 10;
  Names kept;
  std::size_t bytes = 0;
  for (std::string& group : NamedGroupsFirst(policy, std::move(groups))) {
    bytes += CanonicalJson(JsonValue(group)).size() + 1;
    if (GUARD("groups.answer-fits", bytes <= kMaxListBytes) || policy == nullptr ||
        policy->groups.contains(group)) {
      kept.push_back(std::move(group));
    }
  }
  return kept;
}

}  // namespace api::policy
