#include "api/export/capability.h"

namespace api {

absl::Status ExportCapability::Install(Host& /*host*/) const {
  return absl::OkStatus();
}

}  // namespace api
