// Keeps the view on which commands are judged level with the journal. Only the committer's thread
// calls these functions.

#pragma once

#include <vector>

#include <absl/status/status.h>

#include "engine/backend/journal.h"
#include "engine/state/follower.h"

namespace engine::inline libhalo {

// Returns a batch's own rows as the news after the tails of `state`.
News OwnNews(const std::vector<Record>& rows, const LockedState& state);

// Fails with kDataLoss unless every healthy stream of the view ends where `state` says.
absl::Status CheckTails(const View& view, const LockedState& state);

// Folds pages of news until there are no more, or until the follower does not believe one. It takes
// no lock. Blocks, and fails as the journal does.
absl::Status CatchUpFully(Journal& journal, Follower& follower, Deadline deadline);

// Compares the histories after rows have gone although the incarnation is the same. Blocks, and
// logs a failure.
void ConfirmAnew(Journal& journal, Follower& follower, Deadline patience);

}  // namespace engine::inline libhalo
