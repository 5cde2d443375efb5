// The view on which a stored credential is checked, and the response if there is none.

#pragma once

#include "api/http/problem.h"
#include "engine/state/view.h"

namespace api {

using ProvenView = engine::FreshView<engine::Freshness::kProven>;

inline Response StateUnavailable() {
  return ControlError(503, "state store unavailable").With("Retry-After", "1");
}

}  // namespace api
