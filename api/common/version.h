// The version of this build. The values are in a generated source, so a commit recompiles one file.

#pragma once

#include <string_view>

namespace api {

extern const std::string_view kVersion;
extern const std::string_view kCommit;
// The time of the commit in RFC 3339, so that builds are reproducible.
extern const std::string_view kBuildTime;

}  // namespace api
