// Checks that pull requests can be opened from a clone, and changes nothing.

#pragma once

#include <atomic>

#include "api/policy/proposals/pull_request.h"
#include "engine/base/thread.h"

namespace api::proposals {

// Reads the pull requests and the base, and makes a dry run of a push. Returns the repository's
// URL. Thread-safe; blocks. Fails as OpenPullRequest does.
absl::StatusOr<std::string> CheckForge(const Repository& repository, const Limit& limit);

// Runs CheckForge on a thread of its own and logs the result, so that a forge which is away does
// not keep a server from starting. It does nothing without a directory.
class ForgeCheckAtStart {
 public:
  // Blocks while git reads the clone's configuration.
  explicit ForgeCheckAtStart(Repository repository);
  ~ForgeCheckAtStart() { is_stopping_ = true; }

 private:
  void Report(const absl::StatusOr<std::string>& url) const;

  const Repository repository_;
  std::atomic<bool> is_stopping_ = false;
  engine::Thread thread_;
};

}  // namespace api::proposals
