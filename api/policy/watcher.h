// Watcher keeps the last good policy of a directory and reloads it when files change.
//
// Thread-safe. Only the watcher's own thread touches the directory.

#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "api/policy/policy.h"
#include "api/policy/source.h"

namespace api::policy {

struct WatcherOptions {
  // How often the directory is compared even though inotify reported nothing.
  engine::Duration interval = std::chrono::seconds(5);
  // How long a request waits for a reload before it goes on with the policy in force.
  engine::Duration max_wait = std::chrono::seconds(2);
  // How long a reload waits for files that are still being written.
  engine::Duration max_settle = std::chrono::milliseconds(250);
  // Runs on the watcher's thread before it reads the directory. Tests put a slow disk here.
  std::function<void()> before_read = [] {};
  // Runs on the watcher's thread for each policy that comes into force. It must not block.
  std::function<void(const Policy&)> on_accept = [](const Policy&) {};
};

struct WatcherCounts {
  std::uint64_t refused_total = 0;    // Loads that failed or were refused.
  std::uint64_t tightened_total = 0;  // Refused policies that ended workload rules or grants.
  std::uint64_t workload_rules_skipped = 0;  // Rules of the good policy that are stopped now.
};

class Watcher final : public Source {
 public:
  // Waits for the first load, for at most `max_wait`. The directory need not exist yet.
  explicit Watcher(std::string directory, WatcherOptions options = {});
  // Releases all waiters, then waits for a load that is under way.
  ~Watcher() override;

  Current Get() const override;
  bool AfterReload(std::function<void()> done) override;

  // Starts a load even if nothing seems to have changed. Never blocks; not async-signal-safe.
  void Reload();
  WatcherCounts counts() const;
  const std::string& directory() const;

 private:
  class Loop;
  std::unique_ptr<Loop> loop_;
};

}  // namespace api::policy
