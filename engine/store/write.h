// Commits what a function adds to a ViewReader.

#pragma once

#include "engine/store/core.h"
#include "engine/tables/view_reader.h"

namespace engine::inline libhalo {

// Works as Store::Write.
absl::StatusOr<WriteResult> CommitWrite(StoreCore& core,
                                        absl::FunctionRef<absl::Status(ViewReader& state)> body,
                                        const WriteOptions& options);

}  // namespace engine::inline libhalo
