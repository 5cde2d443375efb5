// Worktree: a temporary checkout of a repository's base, in which one proposal is committed.

#pragma once

#include <filesystem>

#include "api/policy/proposals/pull_request.h"
#include "engine/base/disk.h"

namespace api::proposals {

// Its HEAD is detached, so no local branch can be left behind. One thread; all calls block.
class Worktree {
 public:
  // Both must outlive the worktree.
  Worktree(const Repository& repository, const Limit& limit)
      : repository_(repository), limit_(limit) {}
  // Removes the checkout and resets a dedicated clone, also after the limit.
  ~Worktree();
  Worktree(const Worktree&) = delete;
  Worktree& operator=(const Worktree&) = delete;

  // Waits for the repository's turn and fetches the base. Call it first.
  absl::Status Fetch();
  // Returns the empty text if `origin` has no such branch.
  absl::StatusOr<std::string> RemoteCommit(const std::string& branch) const;
  // Checks the base out and stages the edits.
  absl::Status Stage(const PullRequest& request);
  absl::StatusOr<std::string> StagedDiff() const;
  // Fetches `branch`, and says whether its `commit` makes the staged change.
  absl::StatusOr<bool> HasStagedChange(const std::string& branch, const std::string& commit) const;
  absl::StatusOr<std::string> SubjectOf(const std::string& commit) const;
  // Fails unless the remote's branch is still at `seen`, which RemoteCommit returned.
  absl::Status CommitAndPush(const std::string& subject, const std::string& branch,
                             const std::string& seen) const;

 private:
  absl::Status Lock();
  absl::Status Reset(const Limit& limit) const;

  const Repository& repository_;
  const Limit& limit_;
  std::filesystem::path root_;
  std::filesystem::path git_directory_;
  std::filesystem::path checkout_;  // Empty until Stage.
  std::string start_;               // Empty until this worktree has its turn.
  engine::Fd lock_;
};

}  // namespace api::proposals
