// The handlers of the policy routes. All but ListHarnesses run on a worker.

#pragma once

#include "api/control/shared/provisioning.h"
#include "api/control/shared/roles.h"
#include "api/dispatch/route.h"
#include "api/dispatch/store.h"
#include "api/policy/policy.h"

namespace api {

// A request to a server that has loaded a policy.
struct PolicyCall {
  const Request& request;
  const Caller& caller;
  const policy::Policy& policy;
  const LatestView& view;
  const Call& admitted;
  const policy::Names& groups;  // See GroupsInQuery.
};

Response ListHarnesses(const Call& call);
Response ShowPolicy(const PolicyCall& call);
Response ShowAssignment(Authorizer& authorizer, const PolicyCall& call);
Response ListExperiments(const std::string& verdicts_file, const PolicyCall& call);
Response ShowExperiment(const std::string& verdicts_file, const PolicyCall& call);
Response ListRollouts(const PolicyCall& call);
Response ShowRollout(const PolicyCall& call);
Response ListToggles(bool has_kill_key, const PolicyCall& call);
// These two block while they read the history from the audit.
Response ShowToggle(Store& store, const PolicyCall& call);
Response ShowExperimentHistory(Store& store, const PolicyCall& call);

// Returns the groups of the parameter `user`: the names in the parameters `groups`, or else those
// of an authoritative directory. Commas separate names, unless the value is an LDAP name or a
// backslash comes before the comma.
absl::StatusOr<policy::Names> GroupsInQuery(const Request& request, Provisioning provisioning,
                                            const engine::View& view);

}  // namespace api
