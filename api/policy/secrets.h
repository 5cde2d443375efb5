// Keeps secrets that were written into a policy out of answers. Thread-safe; never blocks.

#pragma once

#include <string_view>

#include "api/common/json.h"

namespace api::policy {

// Whether `text` contains something shaped like a key or token. `${VARIABLE}` is no secret.
bool LooksSecret(std::string_view text);

// Returns a profile, resolved or not, with `***` for each value of `env` and of an MCP server's
// `headers`, and for each string in `overrides` that looks secret.
JsonValue MaskedProfile(JsonValue profile);

}  // namespace api::policy
