// Worktree: a temporary checkout of a repository's base, in which one proposal is committed.

#pragma once

#include <filesystem>
#include <map>

#include "api/policy/proposals/origin.h"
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
  const Origin& origin() const { return origin_; }
  absl::StatusOr<std::string> BaseCommit() const;
  // Returns the commit of each branch below `halos/` that the base lacks. For a dedicated clone.
  absl::StatusOr<std::map<std::string, std::string>> FetchUnmergedBranches() const;
  // Returns the empty text if `origin` has no such branch.
  absl::StatusOr<std::string> RemoteCommit(const std::string& branch) const;
  // Checks the base out and stages the edits.
  absl::Status Stage(const PullRequest& request);
  absl::StatusOr<std::string> StagedDiff() const;
  absl::StatusOr<bool> StagedRemovesSameLinesAs(const std::string& commit) const;
  // Fetches `branch`, which is at `commit`, and says whether its first commit is the staged change.
  absl::StatusOr<bool> BeginsWithStagedChange(const std::string& branch,
                                              const std::string& commit) const;
  // Says whether `commit` is all that its branch adds to the base, and has the files that
  // CommitAndPush gave it.
  absl::StatusOr<bool> IsUntouched(const std::string& commit) const;
  // Git before 2.38 cannot tell, and then every commit that is behind the base conflicts.
  absl::StatusOr<bool> ConflictsWithBase(const std::string& commit) const;
  // These fail unless the remote's branch is still at `seen`. An empty `commit` removes it.
  absl::Status CommitAndPush(const std::string& subject, const std::string& branch,
                             const std::string& seen) const;
  absl::Status Push(const std::string& commit, const std::string& branch,
                    const std::string& seen) const;

 private:
  absl::Status Lock();
  absl::Status Reset(const Limit& limit) const;
  absl::StatusOr<std::string> OnOrigin(std::vector<std::string> arguments) const;

  const Repository& repository_;
  const Limit& limit_;
  Origin origin_;
  std::filesystem::path root_;
  std::filesystem::path git_directory_;
  std::filesystem::path checkout_;  // Empty until Stage.
  std::string start_;               // Empty until this worktree has its turn.
  engine::Fd lock_;
};

}  // namespace api::proposals
