// Opens pull requests against a policy repository; it never merges. Thread-safe.

#pragma once

#include "api/policy/proposals/forge_settings.h"
#include "api/policy/proposals/policy_edit.h"
#include "api/policy/proposals/process.h"

namespace api::proposals {

// Errors call a repository's settings by these names.
struct SettingNames {
  std::string directory = "policyRepoDir";
  std::string subdirectory = "policySubdir";
  std::string base = "policyBase";
};

struct Repository {
  // The root of a dedicated clone, or the policy directory in a user's checkout.
  std::string directory;
  // In a user's checkout it may be empty, which means the default branch of `origin`.
  std::string base = {};
  // A dedicated clone is reset and cleaned. A user's files, index and branches are never touched.
  bool is_dedicated = false;
  // The policy's path below `directory`.
  std::string subdirectory = {};
  // A dedicated clone must lie apart from this directory.
  std::string served_directory = {};
  SettingNames settings = {};
  ForgeSettings forge = {};
};

struct PullRequest {
  std::string branch_prefix;  // For example `halos/rollout-NAME-pause`.
  // Any text that all attempts share. The end of the branch's name is made from it.
  std::string intent;
  std::string title;
  // Markdown. The diff, the branch and the line that a human must merge are added.
  std::string body;
  std::vector<Edit> edits;
  NewErrors new_errors = NewErrors::kRefuse;
  bool shows_diff = true;
  // The body ends with `<!-- halos-intent: INTENT -->`, by which FindByIntent finds it.
  bool has_marker = false;
  // If set, it gets the base's policy directory before the edits. An error ends the proposal.
  std::function<absl::Status(const std::string& directory)> check_base = {};
  // An earlier attempt may have opened the pull request, even if its branch is gone.
  bool is_repeated = false;
  // Finding a closed or merged pull request fails with kFailedPrecondition. Not with a marker.
  bool must_be_open = false;
  // These branches have the same edits. If one has an open pull request, no other is opened.
  std::vector<std::string> equal_branches = {};
};

// Checks the settings without running git. Blocks on the disk. Fails with kFailedPrecondition.
absl::Status CheckRepository(const Repository& repository);

// Returns `-` and 6 hex digits.
std::string BranchEnding(const std::string& intent);
// Returns the prefix and that ending. Fails with kInvalidArgument for a bad prefix.
absl::StatusOr<std::string> BranchOf(const PullRequest& request);
// Returns the title as one line that every forge takes.
std::string TitleOf(const PullRequest& request);

// Returns the URL of the pull request, which an earlier attempt may have opened. Edits start from
// the base on `origin`. Blocks; calls on one repository take turns, also between processes. Fails
// as PlanEdits and RunProgram do, or with kFailedPrecondition if a setting is wrong or another's
// commit is in the way. A retry cannot cure kInvalidArgument or kAlreadyExists.
absl::StatusOr<std::string> OpenPullRequest(const Repository& repository,
                                            const PullRequest& request, const Limit& limit = {});
// Counts the calls of OpenPullRequest in this process that failed, except for those that were
// cancelled or that no retry can cure.
std::uint64_t CountFailedPullRequests();

// Returns the URL of the pull request that has the marker of `intent`, or the empty text. Blocks
// and fails as RunProgram does.
absl::StatusOr<std::string> FindByIntent(const Repository& repository, const std::string& intent,
                                         const Limit& limit);

}  // namespace api::proposals
