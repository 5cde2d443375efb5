// Finds out whether a transaction committed whose COMMIT got no answer.
//
// For a guessed or locked batch, HasCommitted takes the lock again, which waits for a transaction
// that still runs. It then compares the digest of the batch's last row in every stream. A placed
// batch does not know its digests, so it asks PlacedTransaction::Resolve instead.

#pragma once

#include <optional>

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include "engine/backend/append_check.h"
#include "engine/backend/journal.h"
#include "engine/write/batch.h"
#include "engine/write/commit_context.h"

namespace engine::inline libhalo {

// Returns true if `sent` is in the journal and as durable as an acknowledged commit, and false if
// it is not there and never will be. `expires` is that of an optimistic transaction. Takes the
// journal's lock and blocks, at most until `deadline`.
//
// Fails with kOutOfRange if compaction has removed the evidence. After any other error, ask again.
absl::StatusOr<bool> HasCommitted(Journal& journal, const Appending& sent,
                                  std::optional<Timestamp> expires, Deadline deadline);

// Asks until it knows whether the batch has committed. It ends the commands that run out of time
// meanwhile, and returns nothing if none is left. It gives up when the queue stops.
std::optional<bool> AskUntilResolved(
    CommitContext& context, Batch& batch,
    absl::FunctionRef<absl::StatusOr<bool>(Deadline)> has_committed);

}  // namespace engine::inline libhalo
