#include "api/policy/proposals/worktree.h"

#include <sstream>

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

std::vector<std::string> RemovedLines(const std::string& diff) {
  std::vector<std::string> lines;
  std::istringstream input(diff);
  for (std::string line; std::getline(input, line);) {
    if (line.starts_with('-')) {
      lines.push_back(line);
    }
  }
  return lines;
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
  if (!served.empty() &&
      GUARD_AGAINST("proposals.apart", IsWithin(served, repository.directory) ||
                                           IsWithin(repository.directory, served))) {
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
  return CheckForgeSettings(repository.forge);
}

// If this clean-up fails, the next proposal repeats it.
Worktree::~Worktree() {
  const Limit grace{engine::Deadline::After(std::chrono::seconds(10))};
  if (!checkout_.empty()) {
    RunGit(root_, {"worktree", "remove", "--force", "--force", checkout_}, grace).IgnoreError();
  }
  if (!start_.empty()) {
    Reset(grace).IgnoreError();
  }
}

absl::Status Worktree::Lock() {
  RETURN_IF_ERROR(CheckRepository(repository_));
  ASSIGN_OR_RETURN(origin_, FindOrigin(repository_, limit_));
  ASSIGN_OR_RETURN(const std::string paths,
                   RunGit(repository_.directory,
                          {"rev-parse", "--show-toplevel", "--absolute-git-dir"}, limit_));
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
      RunGit(root_, {"checkout", "--force", "--no-track", "-B", repository_.base, start_, "--"},
             limit)
          .status());
  return RunGit(root_, {"clean", "-fd"}, limit).status();
}

absl::StatusOr<std::string> Worktree::OnOrigin(std::vector<std::string> arguments) const {
  return RunGitOnOrigin(repository_, origin_, std::move(arguments), limit_);
}

absl::Status Worktree::Fetch() {
  RETURN_IF_ERROR(Lock());
  if (repository_.base.empty()) {
    // A remote need not have a default branch; then the checkout's own commit is the base.
    ASSIGN_OR_RETURN(const std::string head, OnOrigin({"ls-remote", "origin", "HEAD"}));
    start_ = head.empty() ? "HEAD" : head.substr(0, head.find('\t'));
    return head.empty() ? absl::OkStatus() : OnOrigin({"fetch", "origin", "HEAD"}).status();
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
  RETURN_IF_ERROR(OnOrigin({"fetch", "origin", "+" + branch + ":" + start_}).status());
  return Reset(limit_);
}

absl::StatusOr<std::string> Worktree::BaseCommit() const {
  return RunGit(root_, {"rev-parse", start_}, limit_);
}

absl::StatusOr<std::map<std::string, std::string>> Worktree::FetchUnmergedBranches() const {
  const std::string copies = "refs/remotes/origin/halos/";
  std::error_code error;
  for (fs::recursive_directory_iterator file(git_directory_ / copies, error), end; file != end;
       file.increment(error)) {
    if (file->path().extension() == ".lock") {
      fs::remove(file->path(), error);  // A git that was killed left it.
    }
  }
  RETURN_IF_ERROR(
      OnOrigin({"fetch", "--prune", "origin", "+refs/heads/halos/*:" + copies + "*"}).status());
  ASSIGN_OR_RETURN(const std::string listed,
                   RunGit(root_,
                          {"for-each-ref", "--no-merged=" + start_,
                           "--format=%(refname:lstrip=3) %(objectname)", copies},
                          limit_));
  std::map<std::string, std::string> branches;
  std::istringstream input(listed);
  for (std::string name, commit; input >> name >> commit;) {
    branches[name] = commit;
  }
  return branches;
}

absl::StatusOr<std::string> Worktree::RemoteCommit(const std::string& branch) const {
  ASSIGN_OR_RETURN(const std::string listed,
                   OnOrigin({"ls-remote", "origin", "refs/heads/" + branch}));
  return listed.substr(0, listed.find('\t'));
}

absl::Status Worktree::Stage(const PullRequest& request) {
  // The name is fixed, so what a crash leaves is replaced and does not pile up.
  checkout_ = git_directory_ / "halo-proposal";
  std::error_code error;
  fs::remove_all(checkout_, error);
  RETURN_IF_ERROR(RunGit(root_,
                         {"worktree", "add", "--force", "--force", "--detach", checkout_, start_},
                         limit_)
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
  return RunGit(checkout_, add, limit_).status();
}

absl::StatusOr<std::string> Worktree::StagedDiff() const {
  return RunGit(checkout_, {"diff", "--cached", "--no-color", "--no-ext-diff"}, limit_);
}

absl::StatusOr<bool> Worktree::StagedRemovesSameLinesAs(const std::string& commit) const {
  ASSIGN_OR_RETURN(const std::string pushed,
                   RunGit(checkout_, {"diff-tree", "-p", commit}, limit_));
  ASSIGN_OR_RETURN(const std::string staged,
                   RunGit(checkout_, {"diff-index", "-p", "--cached", "HEAD", "--"}, limit_));
  return RemovedLines(pushed) == RemovedLines(staged);
}

absl::StatusOr<bool> Worktree::BeginsWithStagedChange(const std::string& branch,
                                                      const std::string& commit) const {
  RETURN_IF_ERROR(OnOrigin({"fetch", "origin", "refs/heads/" + branch}).status());
  ASSIGN_OR_RETURN(
      const std::string commits,
      RunGit(root_, {"rev-list", "--reverse", "--first-parent", start_ + ".." + commit}, limit_));
  const std::string first = commits.empty() ? commit : commits.substr(0, commits.find('\n'));
  ASSIGN_OR_RETURN(const std::string pushed,
                   RunGit(checkout_, {"diff-tree", "-r", "--no-commit-id", first}, limit_));
  ASSIGN_OR_RETURN(const std::string staged,
                   RunGit(checkout_, {"diff-index", "--cached", "HEAD", "--"}, limit_));
  return pushed == staged;
}

// An amended commit keeps its message, but not both the tree and the committer that this names.
absl::StatusOr<bool> Worktree::IsUntouched(const std::string& commit) const {
  ASSIGN_OR_RETURN(
      const std::string trees,
      RunGit(root_,
             {"log", "--no-show-signature", "--max-count=2",
              "--format=%T <%ce>%n%(trailers:key=Halo-Tree,valueonly)", start_ + ".." + commit},
             limit_));
  const std::string made = trees.substr(0, trees.find('\n'));
  return GUARD("proposals.untouched", trees == made + "\n" + made);
}

absl::StatusOr<bool> Worktree::ConflictsWithBase(const std::string& commit) const {
  ASSIGN_OR_RETURN(const std::string missed,
                   RunGit(root_, {"rev-list", "--max-count=1", commit + ".." + start_}, limit_));
  if (missed.empty() ||
      RunGit(root_, {"merge-tree", "--write-tree", start_, commit}, limit_).ok()) {
    return false;
  }
  RETURN_IF_ERROR(limit_.Check());
  return true;
}

absl::Status Worktree::CommitAndPush(const std::string& subject, const std::string& branch,
                                     const std::string& seen) const {
  ASSIGN_OR_RETURN(const std::string tree, RunGit(checkout_, {"write-tree"}, limit_));
  std::vector<std::string> commit = {"-c", "maintenance.auto=false"};
  if (!RunGit(root_, {"var", "GIT_AUTHOR_IDENT"}, limit_).ok()) {
    commit.insert(commit.begin(), {"-c", "user.name=Halo", "-c", "user.email=halo@localhost"});
  }
  std::vector<std::string> who = commit;
  who.insert(who.end(), {"var", "GIT_COMMITTER_IDENT"});
  ASSIGN_OR_RETURN(const std::string committer, RunGit(checkout_, who, limit_));
  static const RE2 address("(<[^<>]*>)");
  std::string email;
  RE2::PartialMatch(committer, address, &email);
  const std::string message = absl::StrFormat("%s\n\nHalo-Tree: %s %s", subject, tree, email);
  commit.insert(commit.end(), {"commit", "--message", message});
  RETURN_IF_ERROR(RunGit(checkout_, commit, limit_).status());
  ASSIGN_OR_RETURN(const std::string head, RunGit(checkout_, {"rev-parse", "HEAD"}, limit_));
  return Push(head, branch, seen);
}

absl::Status Worktree::Push(const std::string& commit, const std::string& branch,
                            const std::string& seen) const {
  const std::string ref = "refs/heads/" + branch;
  return OnOrigin({"push", "--force-with-lease=" + ref + ":" + seen, "origin", commit + ":" + ref})
      .status();
}

}  // namespace api::proposals
