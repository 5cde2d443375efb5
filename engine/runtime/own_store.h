// OwnStore keeps a process on the library from serving or changing another store than the first one
// that it has seen, such as an emptied database (docs/internals/store-id.md).

#pragma once

#include <memory>
#include <string>

#include "engine/startup/snapshots.h"
#include "engine/state/follower.h"

namespace engine::inline libhalo {

// Thread-safe.
class OwnStore : public std::enable_shared_from_this<OwnStore> {
 public:
  // Unless `expected_id` is empty, it decides which store is the own one. `check` can refuse the
  // own store for a reason of the caller's.
  OwnStore(const LineageFormat& lineage, std::string expected_id, Follower::StoreCheck check);

  // Takes the id from the snapshots' directory, and saves it there once a view has confirmed it.
  void UseSnapshots(const Snapshots& snapshots);
  // From now on the views of both lanes have a refusal while the store is another one. The lanes
  // keep the object alive.
  void Attach(Follower& main, Follower& audit);

 private:
  absl::Status CheckMain(Follower& audit, const View& view);
  absl::Status CheckAudit(const View& view) const;
  void SaveId() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Judge(const View& view) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const LineageFormat lineage_;
  const bool is_expected_;
  const Follower::StoreCheck check_;
  mutable Mutex mutex_;
  std::string id_ ABSL_GUARDED_BY(mutex_);  // It is empty until the process has seen one.
  std::shared_ptr<const SnapshotDirectory> directory_ ABSL_GUARDED_BY(mutex_);
  bool has_saved_id_ ABSL_GUARDED_BY(mutex_) = false;
  absl::Status refusal_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
