// The paths and the credential of the routes that dispatcher tests register.

#pragma once

#include "api/http/request.h"

namespace api {

inline constexpr char kResource[] = "/api/hyperfleet/v1/thing";
inline constexpr char kProvenRoute[] = "/api/v1/acted-on";
inline const HeaderField kAdmin = {"Authorization", "Bearer token"};

}  // namespace api
