// SCIM provisioning and the directory (docs/scim.md).

#pragma once

#include <set>
#include <string>

#include "api/dispatch/host.h"

namespace api {

struct ScimCapability {
  // SCIM is off if there are none.
  std::set<std::string> token_hashes;
  bool is_authoritative = false;

  std::vector<Flag> Flags();
  // Keeps the part Provisioning, also if SCIM is off.
  absl::Status Install(Host& host) const;
  // Makes the router's own refusals under /scim/v2 SCIM errors.
  Family RouteFamily() const;
};

}  // namespace api
