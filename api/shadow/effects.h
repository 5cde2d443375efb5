// Finds the parts of a request with which a provider would do more than answer.
// Thread-safe; never blocks. All texts must have passed CheckJson.

#pragma once

#include <string>
#include <string_view>

#include <absl/status/status.h>

namespace api::shadow {

// Fails with kInvalidArgument if a replay could run a tool or change what the provider stores. The
// credentials of remote tools stand in the same parts. The message names the part, never a value.
absl::Status CheckForEffects(std::string_view protocol, std::string_view body);

// Returns OpenAI's `tools` without the web search. Codex offers it in ordinary requests, so it is
// not refused; but neither its fees nor the tokens of its results have a bound.
std::string WithoutWebSearch(std::string_view tools);

}  // namespace api::shadow
