// A Reaction says what should have happened after a verdict on an experiment or a rollout. Every
// tick states it again for as long as it holds, and the outbox does what is not done. Never blocks.

#pragma once

#include "api/control/controller/actions.h"
#include "api/control/controller/records.h"
#include "api/policy/rollouts/state.h"

namespace api::controller {

// These are actions to record, each with its detail.
using NewActions = std::vector<std::pair<ActionKey, std::string>>;

struct Reaction {
  // Returns the detail of the action if it is done.
  std::optional<std::string> Done(const ActionKey& key) const;
  // Returns the writes that add `actions` to what is stored now.
  absl::StatusOr<Writes> Record(const NewActions& actions, const Records& records,
                                const engine::Clock& clock) const;

  // These are the members of the event. `rollout` is empty for an experiment's own verdict.
  std::string rollout = {};
  std::string experiment = {};
  std::string axis = {};
  std::string verdict = {};
  std::string reason = {};
  JsonValue report = JsonObject();

  std::string source = {};  // It names the source of the evidence. Only `gateway` kills.
  bool asks_kill = false;
  // The outbox fills in the intent and the marker. It ignores the request if there is no forge. An
  // error says why none could be planned, and counts as a failed attempt.
  std::optional<absl::StatusOr<proposals::PullRequest>> pull_request = {};
  // The verdict stops its subject, so its event does not wait for the pull request.
  bool halts = false;

  TextMap done = {};  // It holds the details of the recorded actions by their stored names.
  // These are recorded in the transaction of the kill and the intents, unless they are done.
  NewActions decision = {};
  // A rollout records its actions under its live step, and a halt with the evaluation behind it.
  std::int64_t step_index = 0;
  std::string step_name = {};
  JsonValue evaluation = nullptr;
};

absl::StatusOr<rollouts::State> LoadState(const Records& records, const std::string& rollout);
Write WriteOf(const rollouts::State& state);

}  // namespace api::controller
