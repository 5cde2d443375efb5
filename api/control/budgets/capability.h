// The gateways' budgets.

#pragma once

#include "api/dispatch/host.h"

namespace api {

struct BudgetsCapability {
  absl::Status Install(Host& host) const;
};

}  // namespace api
