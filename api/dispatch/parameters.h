// Reads query parameters and repeated headers by the same rules on every route.
//
// A blank value counts as absent. A parameter with two different values is refused unless it is a
// list. Halo's own APIs refuse an unknown parameter.
//
// Thread-safe; never blocks. Returned views point into the request.

#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "api/http/request.h"
#include "api/http/response.h"

namespace api {

// The query parameters that a route accepts. The names must outlive the route.
struct KnownParameters {
  std::vector<std::string_view> single = {};
  std::vector<std::string_view> lists = {};  // These may be repeated.
};

// Returns the trimmed value of a parameter, or nothing if it is absent or blank.
std::optional<std::string_view> QueryValue(const Request& request, std::string_view name);

// Returns the comma-separated items of all parameters of that name, trimmed, without blank ones.
std::vector<std::string_view> QueryItems(const Request& request, std::string_view name);

// Does the same for all lines of a header.
std::vector<std::string_view> HeaderItems(const Request& request, std::string_view name);

// Whether `If-None-Match` lists the quoted `tag`, weak or not, or is `*`.
bool HasEntityTag(const Request& request, std::string_view tag);

// Returns a 400 response if the path is below /api/ and the request has a parameter that is not
// known. The other routes speak OAuth, SCIM or OFREP, whose clients may add parameters.
std::optional<Response> RefuseUnknown(const Request& request, const KnownParameters& known);

// Returns a 400 response if a single-valued parameter or a cursor header has two different values.
std::optional<Response> RefuseAmbiguous(const Request& request, const KnownParameters& known);

// Returns a responder that adds the header to its response.
Responder WithHeader(std::string_view name, std::string value, Responder responder);

}  // namespace api
