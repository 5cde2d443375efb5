// Credentials of workloads and agents.

#pragma once

#include "api/capability/host.h"

namespace api {

struct TokensCapability {
  absl::Status Install(Host& host) const;
};

}  // namespace api
