// Waits for the writes to a store. One thread; blocks.

#pragma once

#include <absl/functional/function_ref.h>

#include "api/cli/store/storage.h"

namespace api::cli {

// Opens the store and calls `read`. It calls that again whenever the store may have more, for as
// long as `waits` returns true. Fails as `read` and OpenStore do.
absl::Status FollowStore(const StorageFlags& flags,
                         absl::FunctionRef<absl::Status(engine::Journal&)> read,
                         absl::FunctionRef<bool()> waits);

// A reader that follows a store or a server looks again after this time.
inline constexpr engine::Duration kFollowingPause = std::chrono::milliseconds(500);

}  // namespace api::cli
