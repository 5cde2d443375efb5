// Stores for benchmarks, and the engine's parts over one.

#pragma once

#include <memory>
#include <string>

#include "engine/backend/engine.h"
#include "engine/state/follower.h"
#include "engine/write/committer.h"

namespace bench {

// The throwaway cluster of this program, with a fresh migrated database; the owner's URL.
std::string NewDatabase();

// An empty store with everything that folds and commits over it. Ends the program when it cannot
// be made.
class Workbench {
 public:
  // Over the Postgres database of the URL, which is empty and gets our tables.
  explicit Workbench(const std::string& url);

  engine::Engine& store() { return *store_; }
  engine::Follower& follower() { return *follower_; }
  engine::Follower& audit() { return *audit_; }
  const std::string& url() const { return url_; }

  std::unique_ptr<engine::Committer> NewCommitter();

 private:
  std::string url_;
  std::unique_ptr<engine::Engine> store_;
  std::unique_ptr<engine::Follower> follower_;
  std::unique_ptr<engine::Follower> audit_;
};

// Followers over the real projections, empty.
std::unique_ptr<engine::Follower> NewMainFollower();
std::unique_ptr<engine::Follower> NewAuditFollower();

}  // namespace bench
