#include "api/control/enforcement/proxy_groups.h"

#include <algorithm>

#include "api/common/typed_groups.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"
#include "projections/devices/devices.h"

namespace api {
namespace {

constexpr char kGroupsHeader[] = "X-Halo-Groups";

// Whether the name stands between two commas or ends of the line.
bool LineHasName(std::string_view line, std::string_view name) {
  for (auto at = line.find(name); at != std::string_view::npos; at = line.find(name, at + 1)) {
    const std::string_view before = engine::Trim(line.substr(0, at));
    const std::string_view after = engine::Trim(line.substr(at + name.size()));
    if ((before.empty() || before.ends_with(',')) && (after.empty() || after.starts_with(','))) {
      return true;
    }
  }
  return false;
}

// Logins join groups with commas, so `CN=a,DC=x,CN=b,DC=x` may be one name or several.
policy::Names NamesInJoinedLines(const Request& request, const policy::Policy& policy) {
  policy::Names names;
  for (const HeaderField& field : request.headers()) {
    if (!EqualsIgnoreCase(field.name, kGroupsHeader) || policy.groups.contains(field.value)) {
      continue;
    }
    for (const std::string& name : policy.groups) {
      if (name.find_first_of("=,") != std::string::npos && LineHasName(field.value, name)) {
        names.push_back(name);
      }
    }
  }
  return names;
}

absl::StatusOr<std::vector<policy::Names>> StoredGroups(const std::string& user,
                                                        Provisioning provisioning,
                                                        const engine::View& view) {
  std::vector<policy::Names> lists;
  if (GUARD_AGAINST("check.directory-groups", provisioning.HasDirectory(view))) {
    constexpr Provisioning kWithGroups{.is_enabled = true, .is_authoritative = true};
    RETURN_IF_ERROR(kWithGroups.Admits(view, user, &lists.emplace_back()).status());
  }
  ASSIGN_OR_RETURN(const auto* devices, engine::ImageIn<projections::Devices>(view));
  const std::vector<const schemas::Device*> own = devices->OfUser(user);
  const auto newest = std::ranges::max_element(own, {}, &schemas::Device::created_at);
  const engine::Timestamp now = engine::SystemClock().Now();
  for (const schemas::Device* device : own) {
    // A user must not get out of her ring by revoking her laptop.
    if (GUARD_AGAINST("check.device-groups", devices->IsLive(*device, now)) ||
        GUARD_AGAINST("check.newest-device", device == *newest)) {
      lists.push_back(projections::TextsOf(*device->groups()));
      RETURN_IF_ERROR(provisioning.CorrectGroups(view, user, lists.back()));
    }
  }
  return lists;
}

}  // namespace

policy::Names ProxyGroups(const Request& request, const policy::Policy* policy) {
  policy::Names groups;
  for (const HeaderField& field : request.headers()) {
    if (!EqualsIgnoreCase(field.name, kGroupsHeader) || field.value.empty()) {
      continue;
    }
    if (policy != nullptr && policy->groups.contains(field.value)) {
      groups.push_back(field.value);
    } else {
      std::ranges::move(TypedGroups({field.value}), std::back_inserter(groups));
    }
  }
  return groups;
}

absl::StatusOr<std::vector<policy::Names>> PossibleGroups(const Request& request,
                                                          const policy::Policy& policy,
                                                          const std::string& canonical_user,
                                                          Provisioning provisioning,
                                                          const engine::View& view) {
  std::vector<policy::Names> lists;
  ASSIGN_OR_RETURN(const bool is_authoritative, provisioning.IsAuthoritative(view));
  if (is_authoritative) {
    return lists;
  }
  policy::Names groups = ProxyGroups(request, &policy);
  if (groups.empty()) {
    return StoredGroups(canonical_user, provisioning, view);
  }
  const policy::Names joined = NamesInJoinedLines(request, policy);
  if (GUARD_AGAINST("check.joined-groups", !joined.empty())) {
    groups.insert(groups.end(), joined.begin(), joined.end());
    RETURN_IF_ERROR(provisioning.CorrectGroups(view, canonical_user, groups));
    lists.push_back(std::move(groups));
  }
  return lists;
}

}  // namespace api
