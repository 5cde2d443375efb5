// SCIM provisioning and the directory (docs/control-plane/people.md).

#pragma once

#include <optional>
#include <set>
#include <string>

#include "api/control/shared/provisioning.h"
#include "api/dispatch/host.h"

namespace api {

struct SharedParts;

struct ScimCapability {
  bool is_on = true;
  // Without any, this replica takes no changes from the provider.
  std::set<std::string> token_hashes;
  std::optional<bool> is_authoritative;

  std::vector<Flag> Flags();
  Provisioning provisioning() const {
    return {is_on && !token_hashes.empty(), is_authoritative, !is_on};
  }
  void Install(Host& host, const SharedParts& shared) const;
  // Makes the router's own refusals under /scim/v2 SCIM errors.
  Family RouteFamily() const;
};

}  // namespace api
