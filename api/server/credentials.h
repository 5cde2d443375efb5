// Operators' tokens with the reloading of their file, and the metrics of token issuers.

#pragma once

#include <string>

#include "api/dispatch/host.h"

namespace api {

class Limiter;

struct CredentialsCapability {
  AdminTokens tokens;
  std::string token_file;
  // Whether changes of that file replace `tokens`. A pipe can be read only once.
  bool is_token_file_watched = false;
  // Whether other machines can use resources without a credential. A metric tells `halo doctor`.
  bool are_resources_open = false;

  std::vector<Flag> Flags();
  void Install(Host& host, Limiter& limiter) const;
};

}  // namespace api
