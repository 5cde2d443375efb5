// Ends what a copy of the server's store has inherited from its original: the stored credentials,
// and the work outside the store that is still open. One thread; calls block.

#pragma once

#include <functional>

#include "api/replica/store.h"

namespace api::cli {

// Commits `detach` together with the last of these changes, so an interrupted call leaves a store
// that is not detached, and can be repeated. An error of `go_on` stops it before a transaction.
absl::Status DetachWithoutInheritance(Store& store, const engine::Proposal& detach,
                                      const std::function<absl::Status()>& go_on);

}  // namespace api::cli
