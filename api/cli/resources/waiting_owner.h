// Only the resource that a DELETE names is marked as waiting, but all below it go with it. These
// functions find out whether that will happen to a resource. They block and change nothing.

#pragma once

#include <set>
#include <string>

#include "api/cli/resources/resource_client.h"

namespace api::cli::resources {

// Returns the nearest resource from `owner_id` upwards that waits for its deletion and whose id is
// not in `ignored`, or null. Fails if the caller cannot read one of them.
absl::StatusOr<JsonValue> FindWaitingOwner(ResourceClient& client, std::string owner_id,
                                           const std::set<std::string>& ignored = {});

// Fails if an owner of the active resource `id` waits, and names that owner's id. It needs no right
// to read the owners, but the right to change the resource.
absl::Status AskWhetherOwnersStay(ResourceClient& client, const std::string& id);

}  // namespace api::cli::resources
