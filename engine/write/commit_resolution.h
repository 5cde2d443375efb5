// Finds out whether a transaction committed whose COMMIT got no answer.

#pragma once

#include <optional>

#include <absl/status/statusor.h>

#include "engine/backend/append_check.h"
#include "engine/backend/journal.h"

namespace engine::inline libhalo {

// Returns true if `sent` is in the journal and as durable as an acknowledged commit, and false if
// it is not there and never will be. `expires` is that of an optimistic transaction. Takes the
// journal's lock and blocks, at most until `deadline`.
//
// Fails with kOutOfRange if compaction has removed the evidence. After any other error, ask again.
absl::StatusOr<bool> HasCommitted(Journal& journal, const Appending& sent,
                                  std::optional<Timestamp> expires, Deadline deadline);

}  // namespace engine::inline libhalo
