// A build that takes over the states of another build folds some of them again. So it notices a
// function that has changed although its version has not.

#pragma once

#include "engine/backend/journal.h"
#include "engine/tables/layer.h"

namespace engine::inline libhalo {

// Folds up to 300 keys of an event table from their histories, and at most 100,000 events. They are
// the keys of the newest events up to `last`, and random others.
//
// Returns whether all have the states and index keys of `rows`. It logs why not, which may also be
// that a row or an event is damaged. Blocks, and fails if the journal cannot be asked.
absl::StatusOr<bool> SampleFoldsAlike(const TableSpec& table, const RowSource& rows, Position last,
                                      Journal& journal, Deadline deadline);

}  // namespace engine::inline libhalo
