// Reads the words with which Halos' flags and portal file describe a forge. Thread-safe; never
// blocks.

#pragma once

#include <string>

#include <absl/status/statusor.h>

namespace api {

// Returns Halo's name for the kind. It is empty if Halo should run the program gh.
absl::StatusOr<std::string> ForgeKindOfHalos(const std::string& kind);

// Halos takes the URL of a forge's API, and Halo that of the forge. The error is kInvalidArgument,
// and does not quote the URL.
absl::StatusOr<std::string> ForgeUrlOfHalos(const std::string& api_url);

}  // namespace api
