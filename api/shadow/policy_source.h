// PolicySource follows a policy directory or a compiled snapshot. The path need not exist yet.
// Thread-safe.

#pragma once

#include <memory>
#include <string>

#include "api/policy/watcher.h"
#include "engine/base/mutex.h"

namespace api::shadow {

class PolicySource {
 public:
  explicit PolicySource(std::string path) : path_(std::move(path)) {}

  // Reloads the policy if it has changed, and returns the last good one, or null. Blocks.
  std::shared_ptr<const policy::Policy> Get();

 private:
  void LoadSnapshot() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::string path_;
  engine::Mutex mutex_;
  engine::CondVar reloaded_;
  std::string version_ ABSL_GUARDED_BY(mutex_);  // Changes whenever the snapshot file does.
  std::shared_ptr<const policy::Policy> snapshot_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<policy::Watcher> watcher_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api::shadow
