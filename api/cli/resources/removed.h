// Finds resources that wait for their deletion, are being deleted or were removed. One thread;
// blocks.

#pragma once

#include "api/cli/resources/targets.h"

namespace api::cli::resources {

struct Deleted {
  // They have passed AddNames, and the newest deletion comes first. Each has `deleted_time`,
  // `deleted_by` and `state`, and as `etag` the version of a removed one. Waiting ones come
  // before those, and have only `state`.
  JsonArray items;
  bool is_complete = true;
};

// `typed` is NAME or OWNER/NAME, and an empty NAME means all. A name may be a whole id.
absl::StatusOr<Deleted> ListDeleted(ResourceClient& client, const Kind& kind,
                                    const std::string& typed);

// Says who deleted an item, and when.
std::string DeletionNote(const JsonValue& item);

// Returns the only one with that name, or null. Fails with the candidates if there are several.
absl::StatusOr<JsonValue> FindDeleted(ResourceClient& client, const Kind& kind,
                                      const std::string& typed);

}  // namespace api::cli::resources
