#include "api/cli/store/follow.h"

#include "engine/base/await.h"
#include "engine/base/status_macros.h"

namespace api::cli {

// A data directory is opened anew after it was written to, because what was opened shows one
// moment.
absl::Status FollowStore(const StorageFlags& flags,
                         absl::FunctionRef<absl::Status(engine::Journal&)> read,
                         absl::FunctionRef<bool()> waits) {
  // It is taken first, so that a write in between is looked for once too often, and never missed.
  std::string mark = WrittenMark(flags);
  ASSIGN_OR_RETURN(auto store, OpenStore(flags, Stores::kAny));
  RETURN_IF_ERROR(read(store->journal()));
  while (waits()) {
    if (!flags.data_dir.empty()) {
      store.reset();  // An open snapshot would keep the server's write-ahead log growing.
    }
    engine::SleepFor(kFollowingPause);
    if (!flags.data_dir.empty()) {
      std::string now = WrittenMark(flags);
      if (now == mark) {
        continue;
      }
      mark = std::move(now);
      ASSIGN_OR_RETURN(store, OpenStore(flags, Stores::kAny));
    }
    RETURN_IF_ERROR(read(store->journal()));
  }
  return absl::OkStatus();
}

}  // namespace api::cli
