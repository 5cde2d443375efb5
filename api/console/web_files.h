// The files of api/console/web, which the build embeds.

#pragma once

#include <map>
#include <string_view>

namespace api {

// Returns the bytes of each file by its path below that folder.
std::map<std::string_view, std::string_view> WebFiles();

}  // namespace api
