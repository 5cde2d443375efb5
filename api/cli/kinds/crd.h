// Turns a Kubernetes CustomResourceDefinition into a kind. Thread-safe; never blocks.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "api/common/json.h"

namespace api::cli::kinds {

struct ConvertedCrd {
  JsonObject definition;  // It has `kind`, `plural` and the schema of the stored version's `spec`.
  std::vector<std::string> omitted;  // Each names a rule or a field outside `spec`.
};

// Fails with kInvalidArgument.
absl::StatusOr<ConvertedCrd> ConvertCrd(const JsonValue& crd);

// Writes the CRD's group into the converted definition. `live` is the one that it replaces, or
// null. A schema without a group that would otherwise stay as it is gets none.
void RecordGroup(const JsonValue& crd, const JsonValue& live, JsonObject& definition);

// Rewrites a CEL expression of a CRD's root so that `self` and `oldSelf` are the specs. Returns
// nothing if the result could have another meaning.
std::optional<std::string> RewriteForSpec(std::string_view expression);

}  // namespace api::cli::kinds
