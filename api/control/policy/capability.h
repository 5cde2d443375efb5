// The policy directory, and the routes that show it.

#pragma once

#include "api/dispatch/host.h"
#include "api/policy/watcher.h"

namespace api {

struct SharedParts;

struct PolicyCapability {
  std::string directory;  // Empty: the server has no policy.

  std::vector<Flag> Flags();
  // Returns null if there is no directory.
  policy::Watcher* Install(Host& host, const SharedParts& shared) const;
};

}  // namespace api
