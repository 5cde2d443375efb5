// Reads a configuration file from a text.

#pragma once

#include <string>
#include <utility>

#include "api/main/settings.h"
#include "engine/base/status_macros.h"

namespace api {

// Fails with the first refusal.
inline absl::StatusOr<ConfigFile> ParseConfigFile(const std::string& text) {
  Refusals refusals;
  std::optional<ConfigFile> file = InspectConfigFile(text, refusals);
  RETURN_IF_ERROR(refusals.first());
  return std::move(file).value();
}

}  // namespace api
