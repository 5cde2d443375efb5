// Keeps a site that comes from Halos from starting with a policy that has errors.
//
// Halo serves most faulty policies, and gives each faulty value its most restrictive meaning. But
// Halos may have read the same value in another way: a budget without `action` only warns there.
// So the import marks the store, and the first start with a policy without errors removes the mark.
// The mark is a key-value row, which a copy of the store keeps and earlier releases ignore.

#pragma once

#include <string>

#include "engine/backend/key_value.h"

namespace api {

inline constexpr char kAwaitsSoundPolicyKey[] = "import/halos/awaits-policy";

// Fails with kFailedPrecondition, and lists the errors, if the store has the mark and the policy in
// `directory` has errors or cannot be loaded. Blocks on the store and the disk.
absl::Status CheckFirstPolicy(const std::string& directory, engine::KeyValue& rows);

}  // namespace api
