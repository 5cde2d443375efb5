#include "api/budgets/capability.h"

namespace api {

absl::Status BudgetsCapability::Install(Host& /*host*/) const {
  return absl::OkStatus();
}

}  // namespace api
