// FolderStatus has the first fault of a stream's folder since it was opened, and its metrics.

#pragma once

#include <atomic>

#include "engine/base/mutex.h"
#include "engine/tables/disk/disk_store.h"

namespace engine::inline libhalo {

// Thread-safe. It never waits for the disk.
class FolderStatus {
 public:
  // Keeps an error as the fault, unless it is only that of an old snapshot. Returns `status`.
  absl::Status Note(absl::Status status) {
    if (!status.ok() && DiskFaultOf(status) != DiskFault::kClosed) {
      const MutexLock lock(mutex_);
      if (fault_.ok() || DiskFaultOf(status) == DiskFault::kDamage) {
        faults += fault_.ok() ? 1 : 0;
        fault_ = status;
      }
      has_fault_ = true;
    }
    return status;
  }
  absl::Status fault() const {
    if (!has_fault_) {
      return absl::OkStatus();
    }
    const MutexLock lock(mutex_);
    return fault_;
  }
  absl::Status TakeFault() {
    const MutexLock lock(mutex_);
    has_fault_ = false;
    return std::exchange(fault_, absl::OkStatus());
  }

  std::atomic<std::uint64_t> faults = 0;
  std::atomic<std::uint64_t> reads = 0;
  std::atomic<std::uint64_t> flushes = 0;
  std::atomic<double> flush_seconds = 0;
  std::atomic<std::uint64_t> file_bytes = 0;
  std::atomic<std::uint64_t> layer_bytes = 0;  // It is an estimate, of the uppermost layer.

 private:
  mutable Mutex mutex_;
  absl::Status fault_ ABSL_GUARDED_BY(mutex_);
  std::atomic<bool> has_fault_ = false;
};

}  // namespace engine::inline libhalo
