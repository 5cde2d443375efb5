// Migrated databases of the shared cluster that tests have finished with.

#pragma once

#include <deque>
#include <string>

#include <absl/status/statusor.h>

#include "engine/base/mutex.h"

namespace support {

// Thread-safe.
class SpareDatabases {
 public:
  // REQUIRES: `url` is the superuser's, and nothing but rows has changed since the migrations.
  void Add(const std::string& url);

  // Returns the superuser's URL of a database without rows or statistics, or "" if each spare one
  // still has a session. It has a new name, so a process that outlived its test cannot reach it.
  absl::StatusOr<std::string> TakeEmptied();

 private:
  engine::Mutex mutex_;
  std::deque<std::string> names_ ABSL_GUARDED_BY(mutex_);
  int renames_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace support
