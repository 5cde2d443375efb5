// Merges profiles with their ancestors and with the overlays of units. Thread-safe; never blocks.

#pragma once

#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "api/policy/policy.h"

namespace api::policy {

// Returns the profile `name` merged over its ancestors, with the overlays of `unit` and its
// ancestors applied. Fails with kInvalidArgument for an unknown name, a missing parent or a cycle.
absl::StatusOr<JsonValue> ResolveProfile(const Policy& policy, std::string_view name,
                                         const Unit* unit = nullptr);

// Returns the ancestors of `unit` from the top down, then `unit`. Empty if the chain is broken.
std::vector<const Unit*> UnitChain(const Policy& policy, const Unit& unit);

// Returns `profile` with the overlay of `unit` alone applied.
JsonValue WithOverlay(JsonValue profile, const Unit& unit);

// Merges `over` into `base` by the rules of `extends`. Both are documents of `kind`.
void MergeDocument(std::string_view kind, const JsonValue& over, JsonValue& base);
// Does so for a profile or an overlay, whose sandbox mode replaces that of `base` in both places.
void MergeProfile(const JsonValue& over, JsonValue& base);

// Returns `permissions.sandbox` of a profile or an overlay, or else its `sandbox.mode`.
std::string SandboxModeOf(const JsonValue& profile);

}  // namespace api::policy
