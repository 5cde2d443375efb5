// Roles: what people may do.

#pragma once

#include <string>
#include <vector>

#include "api/control/shared/refusals.h"
#include "api/dispatch/counter.h"

namespace api {

bool IsRole(std::string_view name);
// Returns the names of the caller's permissions.
std::vector<std::string> PermissionNames(const Caller& caller);

// Thread-safe; never blocks.
class Authorizer {
 public:
  Authorizer(Host& host, RefusalAudit& refusals);

  // Adds the roles of the caller's groups in the call's policy, and the permissions of all roles.
  static void Grant(Call& call);
  // Refuses a change that comes from another origin, then a missing permission, which is audited.
  std::optional<Denial> Check(Access access, const Call& call);

 private:
  RefusalAudit& refusals_;
  LabeledCounter denied_;
};

}  // namespace api
