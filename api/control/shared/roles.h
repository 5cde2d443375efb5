// Authorizer refuses and audits what the grants of a session or a service token do not allow.

#pragma once

#include <string>
#include <vector>

#include "api/access/authorization.h"
#include "api/control/shared/refusals.h"
#include "api/dispatch/counter.h"

namespace api {

// Gives a person `roles`, and the grants of her groups in the call's policy.
void GrantToPerson(const std::vector<std::string>& roles, Access access, Call& call);

// Thread-safe; never blocks.
class Authorizer {
 public:
  Authorizer(Host& host, RefusalAudit& refusals);

  // Refuses a change that comes from another origin, then a missing permission, which is audited.
  std::optional<Denial> Check(Access access, const Call& call);

 private:
  RefusalAudit& refusals_;
  LabeledCounter denied_;
};

}  // namespace api
