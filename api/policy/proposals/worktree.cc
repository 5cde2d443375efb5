#include "api/policy/proposals/worktree.h"

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <poll.h>
#include <re2/re2.h>
#include <sys/file.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::proposals {
namespace {

namespace fs = std::filesystem;

absl::StatusOr<std::string> Git(const std::string& directory, std::vector<std::string> arguments,
                                const Limit& limit) {
  arguments.insert(arguments.begin(), {"git", "-c", "core.autocrlf=false"});
  return RunProgram(directory, std::move(arguments), limit);
}

// The result has no links and ends with a slash.
std::string ResolvedPath(const fs::path& path) {
  std::error_code error;
  return fs::weakly_canonical(fs::absolute(path, error), error) / "";
}

bool IsWithin(const fs::path& inner, const fs::path& outer) {
  return ResolvedPath(inner).starts_with(ResolvedPath(outer));
}

}  // namespace

absl::Status CheckRepository(const Repository& repository) {
  static const RE2 branch_name(R"([^-+\x00-\x20~^:?*\[\\][^\x00-\x20~^:?*\[\\]*)");
  const std::string& served = repository.served_directory;
  if (!served.empty() && !GUARD("proposals.apart", !IsWithin(served, repository.directory) &&
                                                       !IsWithin(repository.directory, served))) {
    return absl::FailedPreconditionError(
        repository.settings.directory +
        " must be a clone of its own: it may not be, hold or lie inside the served "
        "policy directory");
  }
  if (!IsWithin(fs::path(repository.directory) / repository.subdirectory, repository.directory) ||
      repository.subdirectory.starts_with('/')) {
    return absl::FailedPreconditionError(repository.settings.subdirectory +
                                         " must be a relative path inside the clone");
  }
  if ((repository.is_dedicated || !repository.base.empty()) &&
      !RE2::FullMatch(repository.base, branch_name)) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "%s must name a branch", repository.is_dedicated ? repository.settings.base : "the base"));
  }
  return absl::OkStatus();
}

// If this clean-up fails, the next proposal repeats it.
Worktree::~Worktree() {
  const Limit grace{engine::Deadline::After(std::chrono::seconds(10))};
  if (!checkout_.empty()) {
    Git(root_, {"worktree", "remove", "--force", "--force", checkout_}, grace).IgnoreError();
  }
  if (!start_.empty()) {
    Reset(grace).IgnoreError();
  }
}

absl::Status Worktree::Lock() {
  RETURN_IF_ERROR(CheckRepository(repository_));
  if (std::error_code error; !fs::is_directory(repository_.directory, error)) {
    return absl::FailedPreconditionError(repository_.directory + " is not a directory");
  }
  ASSIGN_OR_RETURN(
      const std::string paths,
      Git(repository_.directory, {"rev-parse", "--show-toplevel", "--absolute-git-dir"}, limit_));
  root_ = paths.substr(0, paths.find('\n'));
  git_directory_ = paths.substr(paths.find('\n') + 1);
  if (repository_.is_dedicated &&
      !GUARD("proposals.root", IsWithin(root_, repository_.directory))) {
    return absl::FailedPreconditionError(repository_.settings.directory +
                                         " is not the root of a git clone");
  }
  lock_ =
      engine::Fd(open((git_directory_ / "halo-turn").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  while (lock_.get() < 0 || flock(lock_.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) {
      return engine::DiskError("cannot lock " + git_directory_.native());
    }
    RETURN_IF_ERROR(limit_.Check());
    poll(nullptr, 0, 20);
  }
  return absl::OkStatus();
}

absl::Status Worktree::Reset(const Limit& limit) const {
  if (!GUARD("proposals.dedicated", repository_.is_dedicated)) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(
      Git(root_, {"checkout", "--force", "--no-track", "-B", repository_.base, start_, "--"}, limit)
          .status());
  return Git(root_, {"clean", "-fd"}, limit).status();
}

absl::Status Worktree::Fetch() {
  RETURN_IF_ERROR(Lock());
  if (repository_.base.empty()) {
    // A remote need not have a default branch; then the checkout's own commit is the base.
    ASSIGN_OR_RETURN(const std::string head, Git(root_, {"ls-remote", "origin", "HEAD"}, limit_));
    start_ = head.empty() ? "HEAD" : head.substr(0, head.find('\t'));
    return head.empty() ? absl::OkStatus()
                        : Git(root_, {"fetch", "origin", "HEAD"}, limit_).status();
  }
  const std::string branch = "refs/heads/" + repository_.base;
  start_ = "refs/remotes/origin/" + repository_.base;
  if (repository_.is_dedicated) {
    // Nobody else works in this clone now, so these were left by a git that was killed.
    for (const std::string& name : std::vector<std::string>{"index", "HEAD", branch, start_}) {
      std::error_code error;
      fs::remove(git_directory_ / (name + ".lock"), error);
    }
  }
  RETURN_IF_ERROR(Git(root_, {"fetch", "origin", "+" + branch + ":" + start_}, limit_).status());
  return Reset(limit_);
}

absl::StatusOr<std::string> Worktree::RemoteCommit(const std::string& branch) const {
  ASSIGN_OR_RETURN(const std::string listed,
                   Git(root_, {"ls-remote", "origin", "refs/heads/" + branch}, limit_));
  return listed.substr(0, listed.find('\t'));
}

absl::Status Worktree::Stage(const PullRequest& request) {
  // The name is fixed, so what a crash leaves is replaced and does not pile up.
  checkout_ = git_directory_ / "halo-proposal";
  std::error_code error;
  fs::remove_all(checkout_, error);
  RETURN_IF_ERROR(
      Git(root_, {"worktree", "add", "--force", "--force", "--detach", checkout_, start_}, limit_)
          .status());
  const fs::path policy =
      (checkout_ / fs::relative(repository_.directory, root_, error) / repository_.subdirectory)
          .lexically_normal();
  if (request.check_base) {
    RETURN_IF_ERROR(request.check_base(policy));
  }
  ASSIGN_OR_RETURN(const auto changes, PlanEdits(policy, request.edits, request.new_errors));
  std::vector<std::string> add = {"add", "--force", "--"};
  for (const FileChange& change : changes) {
    if (!GUARD("proposals.inside", IsWithin(policy / change.path, checkout_))) {
      return absl::InvalidArgumentError(change.path + " links to a file outside the repository");
    }
    add.push_back(":(literal)" + fs::relative(policy / change.path, checkout_, error).native());
  }
  RETURN_IF_ERROR(WriteChanges(policy, changes));
  return Git(checkout_, add, limit_).status();
}

absl::StatusOr<std::string> Worktree::StagedDiff() const {
  return Git(checkout_, {"diff", "--cached", "--no-color", "--no-ext-diff"}, limit_);
}

absl::StatusOr<bool> Worktree::HasStagedChange(const std::string& branch,
                                               const std::string& commit) const {
  RETURN_IF_ERROR(Git(root_, {"fetch", "origin", "refs/heads/" + branch}, limit_).status());
  ASSIGN_OR_RETURN(const std::string pushed,
                   Git(checkout_, {"diff-tree", "-r", "--no-commit-id", commit}, limit_));
  ASSIGN_OR_RETURN(const std::string staged,
                   Git(checkout_, {"diff-index", "--cached", "HEAD", "--"}, limit_));
  return pushed == staged;
}

absl::StatusOr<std::string> Worktree::SubjectOf(const std::string& commit) const {
  return Git(root_, {"diff-tree", "--no-patch", "--format=%s", commit}, limit_);
}

absl::Status Worktree::CommitAndPush(const std::string& subject, const std::string& branch,
                                     const std::string& seen) const {
  std::vector<std::string> commit = {"commit", "--message", subject};
  if (!Git(root_, {"var", "GIT_AUTHOR_IDENT"}, limit_).ok()) {
    commit.insert(commit.begin(), {"-c", "user.name=Halo", "-c", "user.email=halo@localhost"});
  }
  RETURN_IF_ERROR(Git(checkout_, commit, limit_).status());
  ASSIGN_OR_RETURN(const std::string head, Git(checkout_, {"rev-parse", "HEAD"}, limit_));
  const std::string ref = "refs/heads/" + branch;
  return Git(root_, {"push", "--force-with-lease=" + ref + ":" + seen, "origin", head + ":" + ref},
             limit_)
      .status();
}

}  // namespace api::proposals
