// Audit export and signed heads.

#pragma once

#include "api/capability/host.h"

namespace api {

struct ExportCapability {
  absl::Status Install(Host& host) const;
};

}  // namespace api
