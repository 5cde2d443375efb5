// The edits of the policy that move a rollout. Thread-safe; never blocks.

#pragma once

#include <string>
#include <vector>

#include "api/policy/proposals/yaml_edit.h"
#include "api/policy/rollouts/gates.h"

namespace api::rollouts {

// An advance from the last step completes the rollout.
enum class Verb { kAdvance, kPause, kRollBack };

struct Move {
  std::string action;  // `advance`, `complete`, `pause` or `rollback`.
  std::string title;
  std::string branch_prefix;
  std::vector<proposals::Edit> edits;
  policy::Names manual = {};  // What a person must add to the pull request.
};

// Does not look at gates. Fails with kFailedPrecondition if the status forbids the move or the
// policy lacks something that it needs.
absl::StatusOr<Move> PlanMove(const Rollout& rollout, Verb verb);

// Returns one line for each edit, such as `Ring ga: release = "sha256:..."`.
policy::Names DescribeEdits(const Move& move);

// Returns the Markdown of a pull request for the gates and for what is left to a person.
std::string MoveInMarkdown(const Move& move, const std::vector<StepGate>& gates);

}  // namespace api::rollouts
