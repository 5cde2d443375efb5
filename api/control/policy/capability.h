// The policy directory, and the routes that show it.

#pragma once

#include "api/dispatch/host.h"

namespace api {

struct PolicyCapability {
  std::string directory;  // Empty: the server has no policy.

  std::vector<Flag> Flags();
  // Keeps a policy::Watcher if there is a directory.
  absl::Status Install(Host& host) const;
};

}  // namespace api
