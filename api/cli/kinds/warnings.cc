#include "api/cli/kinds/warnings.h"

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"

namespace api::cli::kinds {
namespace {

std::string ResourcesOf(const PlannedChange& change) {
  return absl::StrFormat("%d resource%s", change.resources, change.resources == 1 ? "" : "s");
}

void AddMissingReferences(const PlannedChange& change, std::vector<std::string>& warnings) {
  for (const JsonValue& reference : change.omitted_references) {
    if (change.resources > 0 && NumberAt(reference, "min") > 0) {
      warnings.push_back(absl::StrFormat(
          "the required reference %s is missing from %s; a write that sets references must have it",
          TextAt(reference, "ref_type"), ResourcesOf(change)));
    }
  }
}

}  // namespace

std::vector<std::string> WarningsOf(const PlannedChange& change) {
  std::vector<std::string> warnings = NamesAt(change.preview, "warnings");
  AddMissingReferences(change, warnings);
  return warnings;
}

}  // namespace api::cli::kinds
