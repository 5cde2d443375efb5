#include "api/policy/proposals/pull_request.h"

#include <atomic>

#include <re2/re2.h>

#include "api/policy/messages.h"
#include "api/policy/proposals/forge.h"
#include "api/policy/proposals/markdown.h"
#include "api/policy/proposals/worktree.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::proposals {
namespace {

// GitHub takes bodies of 65,536 characters and titles of 256.
constexpr std::size_t kMaxDiffBytes = 30'000;
constexpr std::size_t kMaxTitleBytes = 250;

std::string IntentMarker(const std::string& intent) {
  return "<!-- halos-intent: " + intent + " -->";
}

absl::StatusOr<std::string> FindByMarker(ForgeApi& forge, const std::string& intent) {
  ASSIGN_OR_RETURN(const Pulls pulls, forge.Mentioning("halos-intent: " + intent));
  // People and bots may append to a body, so a marker before its end is the second choice.
  std::string edited;
  for (const Pull& pull : pulls) {
    if (engine::Trim(pull.body, " \t\r\n").ends_with(IntentMarker(intent))) {
      return pull.url;
    }
    if (pull.body.find(IntentMarker(intent)) != std::string::npos) {
      edited = pull.url;
    }
  }
  return edited;
}

// Returns the empty text if there is no pull request.
absl::StatusOr<std::string> FindPullRequest(ForgeApi& forge, const PullRequest& request,
                                            const std::string& branch) {
  ASSIGN_OR_RETURN(const std::optional<Pull> pull, forge.Find(branch));
  if (!pull) {
    // An imported intent may have a branch of another name.
    return request.has_marker ? FindByMarker(forge, request.intent) : std::string();
  }
  if (request.must_be_open && !pull->is_open()) {
    return absl::FailedPreconditionError(
        policy::Printable("the pull request " + pull->url + " is " + pull->state +
                          "; give another reason to open a new one"));
  }
  return pull->url;
}

// Replaces what an earlier attempt pushed as `seen` if the edit has changed since.
absl::Status PushCurrentEdit(const Worktree& worktree, const std::string& title,
                             const std::string& branch, const std::string& seen,
                             bool may_be_in_review) {
  if (seen.empty()) {
    return worktree.CommitAndPush(title, branch, seen);
  }
  ASSIGN_OR_RETURN(const bool is_current, worktree.BeginsWithStagedChange(branch, seen));
  if (is_current) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const bool is_untouched, worktree.IsUntouched(seen));
  if (is_untouched) {
    return worktree.CommitAndPush(title, branch, seen);
  }
  return may_be_in_review ? absl::OkStatus()
                          : absl::FailedPreconditionError(
                                "the branch " + branch +
                                " has another change, which Halo does not overwrite; delete it");
}

absl::StatusOr<std::string> WholeBody(const Worktree& worktree, const PullRequest& request,
                                      const std::string& branch) {
  std::string body = request.body + (request.body.ends_with('\n') ? "\n" : "\n\n");
  if (request.shows_diff) {
    ASSIGN_OR_RETURN(const std::string diff, worktree.StagedDiff());
    body += diff.size() <= kMaxDiffBytes ? CodeBlock(diff, "diff") + "\n"
                                         : "The diff is too long to show here.\n\n";
  }
  body += "A human must review and merge " + CodeSpan(branch) + ". Halo never merges.";
  return request.has_marker ? body + "\n\n" + IntentMarker(request.intent) : body;
}

absl::StatusOr<std::string> FindOrCreatePullRequest(const Repository& repository,
                                                    const PullRequest& request,
                                                    const Limit& limit) {
  ASSIGN_OR_RETURN(const std::string branch, BranchOf(request));
  Worktree worktree(repository, limit);
  RETURN_IF_ERROR(worktree.Fetch());
  ASSIGN_OR_RETURN(const std::string seen, worktree.RemoteCommit(branch));
  const auto forge = ForgeOf(repository, worktree.origin(), limit);
  absl::StatusOr<std::string> found = "";
  if (!GUARD("proposals.found-again", seen.empty() && !request.is_repeated)) {
    found = FindPullRequest(*forge, request, branch);
  }
  // If the look-up fails, the forge still refuses a second open pull request for the branch.
  if (found.ok() ? !found->empty() : request.has_marker || !absl::IsUnavailable(found.status())) {
    return found;
  }
  for (const std::string& equal : request.equal_branches) {
    ASSIGN_OR_RETURN(const std::optional<Pull> pull, forge->Find(equal));
    if (pull && pull->is_open()) {
      return pull->url;
    }
  }
  RETURN_IF_ERROR(worktree.Stage(request));
  ASSIGN_OR_RETURN(const std::string body, WholeBody(worktree, request, branch));
  const std::string title = TitleOf(request);
  RETURN_IF_ERROR(PushCurrentEdit(worktree, title, branch, seen, !found.ok()));
  return forge->Create(branch, title, body);
}

std::atomic<std::uint64_t>& PullRequestFailures() {
  static std::atomic<std::uint64_t> count = 0;
  return count;
}

}  // namespace

std::string BranchEnding(const std::string& intent) {
  return "-" + engine::ToHex(engine::Sha256Of(intent).substr(0, 3));
}

std::string TitleOf(const PullRequest& request) {
  std::string title = policy::Printable(request.title).substr(0, kMaxTitleBytes);
  while (!engine::IsUtf8(title)) {
    title.pop_back();
  }
  return title;
}

absl::StatusOr<std::string> BranchOf(const PullRequest& request) {
  static const RE2 form("halos(/[A-Za-z0-9][A-Za-z0-9._-]*)+");
  static const RE2 forbidden(R"(\.\.|\.lock(/|$))");
  const std::string& prefix = request.branch_prefix;
  if (!RE2::FullMatch(prefix, form) || RE2::PartialMatch(prefix, forbidden)) {
    return absl::InvalidArgumentError(policy::Quoted(prefix) + " is not a valid branch name");
  }
  return prefix + BranchEnding(request.intent);
}

absl::StatusOr<std::string> OpenPullRequest(const Repository& repository,
                                            const PullRequest& request, const Limit& limit) {
  absl::StatusOr<std::string> url = FindOrCreatePullRequest(repository, request, limit);
  const absl::Status& why = url.status();
  if (!why.ok() && !absl::IsInvalidArgument(why) && !absl::IsAlreadyExists(why) &&
      !absl::IsCancelled(why)) {
    ++PullRequestFailures();
  }
  return url;
}

std::uint64_t CountFailedPullRequests() {
  return PullRequestFailures().load();
}

absl::StatusOr<std::string> FindByIntent(const Repository& repository, const std::string& intent,
                                         const Limit& limit) {
  ASSIGN_OR_RETURN(const Origin origin, FindOrigin(repository, limit));
  return FindByMarker(*ForgeOf(repository, origin, limit), intent);
}

}  // namespace api::proposals
