// Reads the history of a resource. One thread; blocks.

#pragma once

#include <functional>

#include "api/cli/resources/resource_client.h"

namespace api::cli::resources {

// Returns `items`, newest first, and `complete`. The items end with the first that `is_last` takes.
absl::StatusOr<JsonValue> ReadHistory(ResourceClient& client, const std::string& path,
                                      const std::function<bool(const JsonValue&)>& is_last = {});

// Says in one line how the item at `index` differs from the next older one.
std::string SummaryOf(ResourceClient& client, const JsonArray& items, std::size_t index,
                      const MaskFlags& mask);

}  // namespace api::cli::resources
