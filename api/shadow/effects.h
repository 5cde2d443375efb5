// Finds the parts of a request with which a provider would do more than answer.
// Thread-safe; never blocks. All texts must have passed CheckJson.

#pragma once

#include <string>
#include <string_view>

#include <absl/status/status.h>

#include "api/shadow/raw_json.h"

namespace api::shadow {

// Gemini takes `mcpServers` and `mcp_servers` alike, and proxies written in Go ignore case.
std::string FoldedMemberName(const RawObject::Member& member);

// Fails with kInvalidArgument if a replay could run a tool or change what the provider stores. The
// credentials of remote tools stand in the same parts. The message names the part, never a value.
absl::Status CheckForEffects(std::string_view protocol, std::string_view body);

// Returns `tools` without OpenAI's web search and Anthropic's advisor. Codex and Claude Code offer
// them in ordinary requests, so they are not refused; but their cost has no bound.
std::string ReplayedTools(std::string_view protocol, std::string_view tools);

}  // namespace api::shadow
