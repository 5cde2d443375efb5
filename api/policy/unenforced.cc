#include "api/policy/unenforced.h"

namespace api::policy {

std::vector<Issue> UnenforcedSections(const Policy& policy) {
  std::vector<Issue> warnings;
  const auto name = [&](const Document& document, const std::string& path) {
    if (!IsEmptyValue(ValueAt(document.json, path))) {
      const std::string section = &document == &policy.root ? path : "gateway." + path;
      warnings.push_back({false, section,
                          "Halo carries " + section + " into the snapshot and does not enforce it",
                          document.file, document.LineOf(path)});
    }
  };
  for (const char* path : {"vendorAdmin", "cloudAgents", "supplyChain", "mcp", "agents.deniedTools",
                           "identity.roleBindings"}) {
    name(policy.root, path);
  }
  // Halo refuses a login whose token has too many groups to list, which is what `deny` asks for.
  if (TextAt(policy.root.json, "identity.groupsOverage") != "deny") {
    name(policy.root, "identity.groupsOverage");
  }
  if (policy.gateway) {
    name(*policy.gateway, "dlp");
  }
  return warnings;
}

}  // namespace api::policy
