// SharedNames keeps one copy of each text, such as a kind, so that entries can point to it.

#pragma once

#include <set>
#include <string>
#include <string_view>

#include "engine/base/mutex.h"

namespace projections {

// Thread-safe, because a projection that starts from an image shares that image's names.
class SharedNames {
 public:
  // Equal texts give the same object, which lives as long as this one.
  const std::string& Add(std::string_view name) {
    const engine::MutexLock lock(mutex_);
    const auto found = names_.find(name);
    return found != names_.end() ? *found : *names_.emplace(name).first;
  }

 private:
  engine::Mutex mutex_;
  std::set<std::string, std::less<>> names_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace projections
