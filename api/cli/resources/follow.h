// Follows resources as they change. It takes the events of the watch as wake-ups and reads the
// resources that they name, so it is also right with a server that does not filter. One thread.

#pragma once

#include <functional>

#include "api/cli/resources/resource_client.h"

namespace api::cli::resources {

struct Sighting {
  // A resource that has left still exists, but no longer matches the search.
  enum class Type { kAdded, kChanged, kLeft, kRemoved };

  Type type;
  JsonValue resource;  // It has passed AddNames. A removed one is as it was seen last.
};

struct FollowRequest {
  const Kind* kind = nullptr;
  Query query;
  // If there are any, only these resources are followed, and each is sighted in the first call.
  JsonArray only = {};
  engine::Deadline deadline = engine::Deadline::Infinite();
  // It is told of reports on resources of `kind` and of `related_kinds`, unless they repeat the
  // last one. A new list may have skipped some, so it is then told each listed id with an empty
  // adapter. REQUIRES: with related kinds, there is neither a search nor `only`.
  std::function<void(std::string_view id, std::string_view adapter)> on_report = {};
  std::set<std::string> related_kinds = {};
};

// After the deadline, a last read of `only` may take this long.
inline constexpr engine::Duration kLastLookTime = std::chrono::seconds(3);

// Returns whether to go on.
using SightingHandler = std::function<absl::StatusOr<bool>(const std::vector<Sighting>&)>;

// Calls `handler` with all that matches now, and then with the changes, until it has had enough.
// Outlasts lost connections and servers that are away. Fails with kDeadlineExceeded at the
// deadline, but not before the first call.
absl::Status Follow(ResourceClient& client, const FollowRequest& request,
                    const SightingHandler& handler);

}  // namespace api::cli::resources
