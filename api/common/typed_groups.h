// Reads the names of groups that somebody typed into a flag or a query. Never blocks.

#pragma once

#include <string>
#include <vector>

namespace api {

// Returns the groups in the values of a repeated flag or parameter, trimmed and without empty ones.
// A value is split at commas, and `\,` is a comma in a name. A distinguished name has commas and
// escapes of its own, so it stays as it is written.
std::vector<std::string> TypedGroups(const std::vector<std::string>& values);

}  // namespace api
