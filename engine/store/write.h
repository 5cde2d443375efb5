// Commits what a function adds to a ViewReader.

#pragma once

#include "engine/store/core.h"
#include "engine/store/view_reader.h"

namespace engine::inline libhalo {

// While it exists, this thread's writes to that store have the term's fence unless they name one.
class LeaderThread {
 public:
  LeaderThread(const StoreCore& core, const Term& term);
  ~LeaderThread();
  LeaderThread(const LeaderThread&) = delete;
  LeaderThread& operator=(const LeaderThread&) = delete;

  static std::optional<Fence> FenceFor(const StoreCore& core);

 private:
  const StoreCore& core_;
  const Term& term_;
};

// Works as Store::Write.
absl::StatusOr<WriteResult> CommitWrite(StoreCore& core,
                                        absl::FunctionRef<absl::Status(ViewReader& state)> body,
                                        const WriteOptions& options);

}  // namespace engine::inline libhalo
