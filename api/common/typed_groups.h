// Reads the names of groups that somebody typed into a flag or a query. Never blocks.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace api {

// Whether the text is an LDAP name by RFC 4514. If all its attributes are the standard ones, such
// as CN and DC, it may also have the spaces, quotes and unescaped signs of older notations.
bool IsDistinguishedName(std::string_view text);

// Returns the groups in the values of a repeated flag or parameter, trimmed and without empty ones.
// A value is split at commas, and `\,` is a comma in a name. A distinguished name has commas and
// escapes of its own, so it stays as it is written.
std::vector<std::string> TypedGroups(const std::vector<std::string>& values);

}  // namespace api
