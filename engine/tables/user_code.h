// The store calls the embedder's functions only through RunUserCode.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

namespace engine::inline libhalo {

// The calls of a store that a function may make.
enum class AllowedCalls { kNone, kReads, kAll };

// Returns the function's status, or kInternal if it throws.
absl::Status RunUserCode(AllowedCalls allowed, absl::FunctionRef<absl::Status()> function);

// Whether RunUserCode has caught std::bad_alloc, which need not happen again.
bool IsOutOfMemory(const absl::Status& status);

// Fails with kFailedPrecondition if this thread is inside a function that may do less. Such a call
// would wait for its own thread, or base a write on a read that is not in its footprint.
absl::Status CheckCallAllowed(AllowedCalls needed);

}  // namespace engine::inline libhalo
