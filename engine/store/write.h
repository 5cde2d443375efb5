// Commits what a function adds to a ViewReader.

#pragma once

#include "engine/store/core.h"
#include "engine/tables/view_reader.h"

namespace engine::inline libhalo {

// kTriesOnce is only for a store that has stopped.
enum class AfterStop { kIsRefused, kTriesOnce };

// Works as Store::Write.
absl::StatusOr<WriteResult> CommitWrite(StoreCore& core,
                                        absl::FunctionRef<absl::Status(ViewReader& state)> body,
                                        const WriteOptions& options,
                                        AfterStop after_stop = AfterStop::kIsRefused);
// The same without waiting. `done` may run on any thread of the store, and must not block.
void StartCommitWrite(StoreCore& core, std::function<absl::Status(ViewReader& state)> body,
                      const WriteOptions& options,
                      Store::Callback<absl::StatusOr<WriteResult>> done);

}  // namespace engine::inline libhalo
