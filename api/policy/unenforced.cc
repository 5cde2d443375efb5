#include "api/policy/unenforced.h"

#include <absl/strings/str_format.h>

#include "api/policy/findings.h"

namespace api::policy {

std::vector<Issue> UnenforcedSections(const Policy& policy) {
  std::vector<Issue> warnings;
  const auto name = [&](const Document& document, const std::string& path, const char* advice) {
    if (!IsEmptyValue(ValueAt(document.json, path))) {
      const std::string section = &document == &policy.root ? path : "gateway." + path;
      warnings.push_back(
          {false, section,
           absl::StrFormat("Halo carries %s into the snapshot and does not enforce it%s", section,
                           advice),
           document.file, document.LineOf(path)});
    }
  };
  // Only of the two sections with advice does Halos' own server enforce a part.
  name(policy.root, "vendorAdmin", "");
  name(policy.root, "cloudAgents",
       "; it does not list, limit or cancel their tasks, so do that at each vendor");
  name(policy.root, "supplyChain", "");
  name(policy.root, "mcp",
       "; it issues no tokens for a server with `auth.mode: halos`, so give those another mode");
  name(policy.root, "agents.deniedTools", "");
  if (policy.gateway) {
    name(*policy.gateway, "dlp", "");
  }
  return warnings;
}

std::vector<Issue> ScorecardsWithoutLimit(const Policy& policy) {
  std::vector<Issue> warnings;
  for (const Document& rollout : policy.rollouts) {
    std::size_t index = 0;
    for (const JsonValue& step : ListAt(rollout.json, "steps")) {
      const std::string path = ElementPath("steps", index++) + ".gates.scorecard";
      const JsonValue& card = ValueAt(step, "gates.scorecard");
      if (card.is_object() && ValueAt(card, "maxRegression").is_null() &&
          ValueAt(card, "nonInferiorityMargin").is_null()) {
        warnings.push_back(
            IssueIn(rollout, /*is_error=*/false, path,
                    "any drop from the control holds the step, where Halos fails it; "
                    "write the drop that you accept in `maxRegression`, or 0"));
      }
    }
  }
  return warnings;
}

Names UnjudgedGates(const JsonValue& step) {
  Names gates;
  for (const char* gate :
       {"scorecard.nonInferiorityMargin", "scorecard.maxCostOfPassRatio", "minCacheReadRatio"}) {
    if (!ValueAt(step, MemberPath("gates", gate)).is_null()) {
      gates.emplace_back(gate);
    }
  }
  return gates;
}

}  // namespace api::policy
