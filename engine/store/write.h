// Commits what a function adds to a ViewReader.

#pragma once

#include "engine/store/view_reader.h"

namespace engine {

using WriteBody = absl::FunctionRef<absl::Status(ViewReader& state)>;

// Works as Store::Write.
absl::StatusOr<WriteResult> CommitWrite(StoreCore& core, WriteBody body,
                                        const WriteOptions& options, Deadline deadline);

}  // namespace engine
