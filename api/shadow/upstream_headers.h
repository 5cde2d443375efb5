// Reads the file that gives each upstream its credentials. Thread-safe.

#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

namespace api::shadow {

using Headers = std::map<std::string, std::string>;  // The names are in lower case.
using UpstreamHeaders = std::map<std::string, Headers>;
// Returns an environment variable, or null if it is not set.
using Variables = std::function<const char*(const char* name)>;

bool IsHeaderValue(std::string_view value);

// Reads `{upstream: {Header: value}}` and expands `${NAME}` in the values. Blocks. Errors name the
// file and the line, and never a value.
absl::StatusOr<UpstreamHeaders> ReadUpstreamHeaders(const std::string& path,
                                                    const Variables& variables);

}  // namespace api::shadow
