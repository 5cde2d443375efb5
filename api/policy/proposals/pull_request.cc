#include "api/policy/proposals/pull_request.h"

#include <re2/re2.h>

#include "api/policy/document.h"
#include "api/policy/messages.h"
#include "api/policy/proposals/markdown.h"
#include "api/policy/proposals/worktree.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::proposals {
namespace {

// GitHub takes bodies of 65,536 characters and titles of 256.
constexpr std::size_t kMaxDiffBytes = 30'000;
constexpr std::size_t kMaxTitleBytes = 250;
constexpr std::size_t kMaxPullUrlBytes = 2048;

std::string IntentMarker(const PullRequest& request) {
  return "<!-- halos-intent: " + request.intent + " -->";
}

// Returns the empty text if the branch has no pull request.
absl::StatusOr<std::string> FindPullRequest(const Repository& repository,
                                            const PullRequest& request, const std::string& branch,
                                            const Limit& limit) {
  const bool by_marker = request.has_marker;
  ASSIGN_OR_RETURN(
      const std::string output,
      RunProgram(repository.directory,
                 {"gh", "pr", "list", "--state", "all", by_marker ? "--search" : "--head",
                  by_marker ? "halos-intent: " + request.intent + " in:body" : branch, "--json",
                  by_marker ? "url,body" : "url,body,state", "--limit", "20"},
                 limit));
  const JsonValue listed = ParseJson(output).value.value_or(nullptr);
  if (!listed.is_array()) {
    return absl::UnavailableError("gh pr list did not print a list");
  }
  // People and bots may append to a body, so a marker before its end is the second choice.
  std::string edited;
  for (const JsonValue& found : ListAt(listed, "")) {
    // A fork can have a branch of the same name, and a search also finds similar texts.
    const std::string body = TextOr(found, "body", branch);
    if (by_marker ? !engine::Trim(body, " \t\r\n").ends_with(IntentMarker(request))
                  : body.find(branch) == std::string::npos) {
      if (by_marker && body.find(IntentMarker(request)) != std::string::npos) {
        edited = TextAt(found, "url");
      }
      continue;
    }
    const std::string state = engine::LowerCase(TextOr(found, "state", "open"));
    if (request.must_be_open && state != "open") {
      return absl::FailedPreconditionError(
          policy::Printable("the pull request " + TextAt(found, "url") + " is " + state +
                            "; give another reason to open a new one"));
    }
    return TextAt(found, "url");
  }
  return edited;
}

// Replaces what an earlier attempt pushed as `seen` if the edit has changed since.
absl::Status PushCurrentEdit(const Worktree& worktree, const std::string& title,
                             const std::string& branch, const std::string& seen,
                             bool may_be_in_review) {
  if (!seen.empty()) {
    ASSIGN_OR_RETURN(const bool is_current, worktree.HasStagedChange(branch, seen));
    ASSIGN_OR_RETURN(const std::string subject, worktree.SubjectOf(seen));
    // A commit with another subject is a reviewer's.
    if (is_current || (may_be_in_review && subject != title)) {
      return absl::OkStatus();
    }
  }
  return worktree.CommitAndPush(title, branch, seen);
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
  return request.has_marker ? body + "\n\n" + IntentMarker(request) : body;
}

absl::StatusOr<std::string> UrlOfCreated(absl::StatusOr<std::string> output) {
  // The forge refuses a second open pull request for a branch, and gh then names the first.
  static const RE2 existing(R"(already exists:? (https?://\S+))");
  if (std::string url; RE2::PartialMatch(engine::MessageOf(output.status()), existing, &url)) {
    return url;
  }
  if (output.ok() && (output->empty() || output->size() > kMaxPullUrlBytes)) {
    return absl::UnavailableError("gh pr create did not print a URL");
  }
  return output;
}

}  // namespace

absl::StatusOr<std::string> BranchOf(const PullRequest& request) {
  static const RE2 form("halos(/[A-Za-z0-9][A-Za-z0-9._-]*)+");
  static const RE2 forbidden(R"(\.\.|\.lock(/|$))");
  const std::string& prefix = request.branch_prefix;
  if (!RE2::FullMatch(prefix, form) || RE2::PartialMatch(prefix, forbidden)) {
    return absl::InvalidArgumentError(policy::Quoted(prefix) + " is not a valid branch name");
  }
  return prefix + "-" + engine::ToHex(engine::Sha256Of(request.intent).substr(0, 3));
}

absl::StatusOr<std::string> OpenPullRequest(const Repository& repository,
                                            const PullRequest& request, const Limit& limit) {
  ASSIGN_OR_RETURN(const std::string branch, BranchOf(request));
  Worktree worktree(repository, limit);
  RETURN_IF_ERROR(worktree.Fetch());
  ASSIGN_OR_RETURN(const std::string seen, worktree.RemoteCommit(branch));
  absl::StatusOr<std::string> found = "";
  if (!GUARD("proposals.found-again", seen.empty() && !request.is_repeated)) {
    found = FindPullRequest(repository, request, branch, limit);
  }
  // If gh cannot list, the forge still refuses a second open pull request for the branch.
  if (found.ok() ? !found->empty() : request.has_marker || !absl::IsUnavailable(found.status())) {
    return found;
  }
  RETURN_IF_ERROR(worktree.Stage(request));
  ASSIGN_OR_RETURN(const std::string body, WholeBody(worktree, request, branch));
  std::string title = policy::Printable(request.title).substr(0, kMaxTitleBytes);
  while (!engine::IsUtf8(title)) {
    title.pop_back();
  }
  RETURN_IF_ERROR(PushCurrentEdit(worktree, title, branch, seen, !found.ok()));
  std::vector<std::string> create = {"gh",     "pr", "create", "--title", title,
                                     "--body", body, "--head", branch};
  if (!repository.base.empty()) {
    create.insert(create.end(), {"--base", repository.base});
  }
  return UrlOfCreated(RunProgram(repository.directory, create, limit));
}

absl::StatusOr<std::string> FindByIntent(const Repository& repository, const std::string& intent,
                                         const Limit& limit) {
  PullRequest request;
  request.intent = intent;
  request.has_marker = true;
  return FindPullRequest(repository, request, "", limit);
}

}  // namespace api::proposals
