// Upkeep looks after pull requests once they are open. It keeps those that are wanted free of
// conflicts, and closes the others.

#pragma once

#include <map>

#include "api/policy/proposals/pull_request.h"

namespace api::proposals {

// What should become of a branch. An empty wish leaves it alone.
struct BranchWish {
  bool is_refused = false;
  std::optional<PullRequest> wanted = {};
};

// One thread.
class Upkeep {
 public:
  // Asks `wish_for` about each unmerged branch below `halos/` of a dedicated clone's origin. It
  // replaces or removes only a branch that is still as Halo pushed it, so replicas may run at once.
  // Blocks. A failure does not stop the other branches; the first is returned.
  absl::Status Run(const Repository& repository,
                   const std::function<BranchWish(const std::string& branch)>& wish_for,
                   const Limit& limit);

 private:
  // A branch needs no work while it is in the state that is noted here.
  std::map<std::string, std::string> settled_;
};

}  // namespace api::proposals
