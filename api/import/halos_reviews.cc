// Reads the approvals of rollouts.

#include "api/control/governance/advance.h"
#include "api/import/halos_files.h"
#include "engine/base/status_macros.h"
#include "schemas/streams.h"

namespace api::importing {

// A key starts with the rollout's name. Only the approvals of its last key could still count. Halo
// derives other keys than Halos, so only an export has approvals that do.
absl::Status ReadHalosApprovals(HalosFile& file) {
  std::map<std::string, JsonArray> newest;
  RETURN_IF_ERROR(file.ReadLines([&newest](const JsonFields& line) {
    const std::string key = line.RequiredText("key");
    JsonObject approval{{"key", key}, {"by", line.RequiredText("by")}};
    for (const char* member : {"groups", "at", "ticket"}) {
      if (line.Has(member)) {
        approval[member] = line.Value(member);
      }
    }
    if (line.fault().empty()) {
      JsonArray& approvals = newest[key.substr(0, key.find('/'))];
      if (!approvals.empty() && TextAt(approvals.back(), "key") != key) {
        approvals.clear();
      }
      approvals.push_back(std::move(approval));
    }
    return absl::OkStatus();
  }));
  for (const auto& [rollout, approvals] : newest) {
    if (!file.keeps_all_approvals) {
      file.void_approvals += approvals.size();
      file.copied = 0;
      continue;
    }
    JsonObject body;
    body["approvals"] = approvals;
    RETURN_IF_ERROR(file.journal.AddDocument(schemas::kDocumentsStream,
                                             {governance::kRolloutApprovalsKind, rollout},
                                             CanonicalJson(body)));
  }
  return absl::OkStatus();
}

}  // namespace api::importing
