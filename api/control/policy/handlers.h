// The handlers of the policy routes. All but ListHarnesses run on a worker.

#pragma once

#include "api/control/shared/provisioning.h"
#include "api/control/shared/roles.h"
#include "api/dispatch/route.h"
#include "api/policy/policy.h"
#include "api/replica/store.h"

namespace api {

// The user whom a request asks about. The id is empty if it names none.
struct AskedUser {
  std::string id;
  policy::Names groups;
};

// A request to a server that has loaded a policy.
struct PolicyCall {
  const Request& request;
  const Caller& caller;
  const policy::Policy& policy;
  const LatestView& view;
  const Call& admitted;
  const AskedUser& user;  // See UserInQuery.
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

// Returns the parameters `user` and `groups`. Commas separate the names of groups, unless the value
// is an LDAP name or a backslash comes before the comma.
//
// Without the parameter `groups`, the user is taken as Halo knows them: with the spelling and the
// groups of their newest device, or else with those of the directory.
absl::StatusOr<AskedUser> UserInQuery(const Request& request, Provisioning provisioning,
                                      const engine::View& view);

}  // namespace api
