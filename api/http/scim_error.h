// Errors in the form of SCIM (RFC 7644, 3.12). Thread-safe; never blocks.

#pragma once

#include <string_view>

#include "api/http/response.h"

namespace api {

inline constexpr char kScimPrefix[] = "/scim/v2/";
inline constexpr char kScimContentType[] = "application/scim+json";

// `type` is the `scimType`, or empty.
Response ScimError(int status, std::string_view detail, std::string_view type = "");
// Converts a ControlError and keeps its headers. Returns a SCIM response as it is.
Response AsScimError(Response error);

// Adds a clause to the detail of one of SCIM's errors.
Response AppendScimDetail(Response error, std::string_view text);

}  // namespace api
