// Finds the groups of a user whom a proxy has logged in. Thread-safe; never blocks.

#pragma once

#include <vector>

#include "api/control/shared/provisioning.h"
#include "api/http/request.h"
#include "api/policy/policy.h"

namespace api {

// Returns the groups in X-Halo-Groups. A line that the policy names is one group. `policy` is null
// on a server without one.
policy::Names ProxyGroups(const Request& request, const policy::Policy* policy);

// Returns other lists of groups that the user may have: those that Halo knows if the proxy names
// none, or else another reading of the header. They may be wrong, so they must grant nothing.
// Fails if a stream of the view is not healthy.
absl::StatusOr<std::vector<policy::Names>> PossibleGroups(const Request& request,
                                                          const policy::Policy& policy,
                                                          const std::string& canonical_user,
                                                          Provisioning provisioning,
                                                          const engine::View& view);

}  // namespace api
