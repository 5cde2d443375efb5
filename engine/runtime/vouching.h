// Vouching is one process's part in the verdict on its store (engine/backend/verdict.h). A process
// that has served the store, and has kept running through a restore or a failover, vouches for it.

#pragma once

#include <optional>
#include <string>

#include <absl/functional/function_ref.h>

#include "engine/backend/verdict.h"
#include "engine/runtime/runtime.h"

namespace engine::inline libhalo {

// Any thread may call the const members, which never block. The rest is for one thread at a time.
class Vouching {
 public:
  // Reads the verdict, and blocks. If that fails, nobody vouches until the first review.
  Vouching(Runtime& runtime, StoreUser user);

  // Whether the verdict may have changed: at the start, in a new incarnation, after a loss, and
  // while it waits for somebody. Call it about once a second. Never blocks.
  bool IsDue();

  // Reads the verdict, and records what this process can add to it. Before the process vouches, and
  // before it follows the end of a hold, it compares its history with the store's and calls
  // `recover`. That must fail while a lost history has not been dealt with. Blocks.
  absl::Status Review(absl::FunctionRef<absl::Status()> recover);

  Verdict verdict() const;
  // The newest loss of any verdict so far. A further restore takes a loss's row back too.
  Timestamp seen_lost_until() const;
  // Logs the sentence for `state`, unless that was the last one.
  void Tell(HistoryState state);

 private:
  bool IsWitness() const;
  void Adopt(const Verdict& verdict);

  Runtime& runtime_;
  const StoreUser user_;
  const std::uint64_t changes_at_start_;
  // The id of the store while somebody vouched for it. It is empty before the store's first write.
  std::optional<std::string> served_id_;
  // The last review has seen this epoch, and this number of changes of history.
  std::optional<std::pair<std::uint64_t, std::uint64_t>> reviewed_;
  Duration in_touch_at_ = SystemClock().SinceBoot();  // The reviewed incarnation answered then.
  std::string told_;
  mutable Mutex mutex_;
  Verdict verdict_ ABSL_GUARDED_BY(mutex_);
  Timestamp seen_lost_until_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
