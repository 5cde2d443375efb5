// AgentRules: what the policy's `agents` allow one credential. The profile of the root's ring and
// the overlays of its units can narrow that.

#pragma once

#include <string>

#include "api/control/tokens/credential.h"
#include "api/policy/policy.h"

namespace api {

// Immutable; never blocks. Each `Fault` function returns an empty text if there is no fault.
class AgentRules {
 public:
  // Both arguments must outlive the rules.
  AgentRules(const policy::Policy& policy, const Credential& credential);

  std::string ring() const { return ring_ == nullptr ? "" : ring_->name; }
  std::string unit() const { return unit_ == nullptr ? "" : unit_->name; }
  std::int64_t MaxSeconds() const;

  // Checks every actor, that none appears twice, and the depth.
  std::string ChainFault() const;
  std::string RemoteFault(const policy::RemoteAgent& remote, const std::string& skill) const;
  // Narrows the credential's models by the policy, its last actor and the OAuth `scope`. Fails with
  // kPermissionDenied, whose message is for the client.
  absl::StatusOr<policy::Names> ModelsFor(const std::string& scope) const;

 private:
  const policy::Agent& FindActor(const std::string& name) const;
  std::string ActorFault(const AgentActor& actor) const;

  const policy::Policy& policy_;
  const Credential& credential_;
  const policy::Ring* ring_;
  const policy::Unit* unit_;
  bool has_broken_profile_ = false;
  policy::Names units_;                             // The unit and its ancestors.
  std::vector<const policy::AgentLimits*> limits_;  // Of the profile and each unit. All must hold.
};

}  // namespace api
