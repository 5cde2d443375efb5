#include "api/policy/harnesses.h"

namespace api::policy {

const std::vector<Harness>& Harnesses() {
  static const std::vector<Harness> harnesses = {
      {"claude-code",
       "anthropic-messages",
       {"version-pin", "model-lock", "mcp-allowlist", "hooks-lock", "permissions", "gateway",
        "telemetry", "instructions", "headers", "extensions", "sandbox", "egress"}},
      {"codex",
       "openai-responses",
       {"model-lock", "gateway", "headers", "telemetry", "mcp-allowlist", "permissions",
        "extensions", "sandbox", "egress"}},
      {"copilot-cli",
       "",
       {"telemetry", "mcp-allowlist", "permissions", "extensions", "sandbox", "egress"}},
      {"cursor-agent", "", {}},
      {"gemini-cli",
       "gemini",
       {"model-lock", "mcp-allowlist", "telemetry", "gateway", "extensions", "sandbox"}},
      {"grok-build",
       "",
       {"version-pin", "model-lock", "gateway", "headers", "telemetry", "mcp-allowlist",
        "hooks-lock", "permissions", "instructions", "extensions", "sandbox"}},
      {"opencode",
       "anthropic-messages",
       {"model-lock", "permissions", "gateway", "headers", "instructions"}},
  };
  return harnesses;
}

const Harness* FindHarness(std::string_view name) {
  for (const Harness& harness : Harnesses()) {
    if (harness.name == name) {
      return &harness;
    }
  }
  return nullptr;
}

}  // namespace api::policy
