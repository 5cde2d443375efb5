// Whether a host says that its agent has failed.

#pragma once

#include "api/control/devices/view.h"

namespace api {

inline bool ReportsError(const schemas::HostReport& report) {
  return !schemas::Text(report.last_error()).empty() || !schemas::Text(report.error_code()).empty();
}

}  // namespace api
