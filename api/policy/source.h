// Source: how requests get the policy that is in force.

#pragma once

#include <functional>
#include <memory>

namespace api::policy {

struct Policy;

struct Current {
  // The last policy that was accepted; null if none ever was.
  std::shared_ptr<const Policy> good = {};
  // The directory now holds something else, which failed to load or was refused.
  bool is_stale = false;
  // The server was given a policy directory.
  bool is_configured = false;
};

// Thread-safe; never blocks.
class Source {
 public:
  virtual ~Source() = default;

  virtual Current Get() const = 0;
  // Returns false if Get reflects the directory. Otherwise it calls `done` from another thread,
  // once the directory has been read again or that has taken too long.
  virtual bool AfterReload(std::function<void()> done) = 0;
};

}  // namespace api::policy
