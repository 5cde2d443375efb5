#include "api/policy/proposals/upkeep.h"

#include "api/policy/proposals/forge.h"
#include "api/policy/proposals/worktree.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::proposals {
namespace {

// On another base the index may be that of another rule.
bool NamesRuleByIndex(const Edit& edit) {
  return edit.path.size() > 1 && edit.path[0] == "rules" &&
         std::ranges::all_of(edit.path[1], engine::IsDigit);
}

struct TendedBranch {
  absl::Status Close() const;
  // Returns whether a later base can call for a refresh of this commit.
  absl::StatusOr<bool> Refresh(const PullRequest& request) const;

  Worktree& worktree;
  ForgeApi& forge;
  const std::string& name;
  const std::string& commit;
};

absl::Status TendedBranch::Close() const {
  ASSIGN_OR_RETURN(const std::optional<Pull> pull, forge.Find(name));
  if (pull && pull->is_open()) {
    RETURN_IF_ERROR(forge.Close(*pull));
    engine::Log(engine::Severity::kInfo, "closed a pull request", {{"url", pull->url}});
  }
  ASSIGN_OR_RETURN(const bool is_untouched, worktree.IsUntouched(commit));
  return is_untouched ? worktree.Push("", name, commit) : absl::OkStatus();
}

absl::StatusOr<bool> TendedBranch::Refresh(const PullRequest& request) const {
  ASSIGN_OR_RETURN(const bool is_untouched, worktree.IsUntouched(commit));
  if (!is_untouched || std::ranges::any_of(request.edits, NamesRuleByIndex)) {
    return false;
  }
  // A push may dismiss reviews, so only a conflict is worth one.
  ASSIGN_OR_RETURN(const bool conflicts, worktree.ConflictsWithBase(commit));
  if (!conflicts) {
    return true;
  }
  ASSIGN_OR_RETURN(const std::optional<Pull> pull, forge.Find(name));
  if (!pull || !pull->is_open()) {
    return false;
  }
  const absl::Status staged = worktree.Stage(request);
  if (absl::IsAlreadyExists(staged) || absl::IsInvalidArgument(staged)) {
    return true;
  }
  RETURN_IF_ERROR(staged);
  // Entries of a list can be added in any order, but a person must choose between two values.
  if (std::ranges::count(request.edits, Edit::Action::kSet, &Edit::action) > 0) {
    ASSIGN_OR_RETURN(const bool is_same, worktree.StagedRemovesSameLinesAs(commit));
    if (!GUARD("upkeep.same-value", is_same)) {
      return true;
    }
  }
  RETURN_IF_ERROR(worktree.CommitAndPush(TitleOf(request), name, commit));
  engine::Log(engine::Severity::kInfo, "refreshed a pull request", {{"url", pull->url}});
  return true;
}

}  // namespace

absl::Status Upkeep::Run(const Repository& repository,
                         const std::function<BranchWish(const std::string& branch)>& wish_for,
                         const Limit& limit) {
  Worktree worktree(repository, limit);
  RETURN_IF_ERROR(worktree.Fetch());
  ASSIGN_OR_RETURN(const auto branches, worktree.FetchUnmergedBranches());
  ASSIGN_OR_RETURN(const std::string base, worktree.BaseCommit());
  const auto forge = ForgeOf(repository, worktree.origin(), limit);
  std::erase_if(settled_, [&](const auto& noted) { return !branches.contains(noted.first); });
  absl::Status first;
  for (const auto& [name, commit] : branches) {
    RETURN_IF_ERROR(limit.Check());
    const BranchWish wish = wish_for(name);
    const std::string state = commit + (wish.is_refused ? " refused " : " wanted ");
    std::string& settled = settled_[name];
    if ((!wish.is_refused && !wish.wanted) || settled == state || settled == state + base) {
      continue;
    }
    const TendedBranch branch{worktree, *forge, name, commit};
    absl::StatusOr<bool> depends_on_base = false;
    if (!wish.is_refused) {
      depends_on_base = branch.Refresh(*wish.wanted);
    } else if (const absl::Status closed = branch.Close(); !closed.ok()) {
      depends_on_base = closed;
    }
    if (depends_on_base.ok()) {
      settled = *depends_on_base ? state + base : state;
    } else {
      const absl::Status& why = depends_on_base.status();
      first.Update(absl::Status(why.code(), name + ": " + engine::MessageOf(why)));
    }
  }
  return first;
}

}  // namespace api::proposals
