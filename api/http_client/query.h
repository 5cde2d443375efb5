// Adds parameters to a URL. Thread-safe; never blocks.

#pragma once

#include <map>
#include <string>

namespace api {

// Escapes the values, and keeps the parameters that `url` has. Returns "" if it is not valid.
std::string WithQuery(const std::string& url, const std::map<std::string, std::string>& parameters);

}  // namespace api
