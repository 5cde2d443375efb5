// A Reaction says what should have happened after a verdict on an experiment or a rollout.
//
// Every tick states it again for as long as it holds, and the outbox does what `done` lacks. The
// outbox records these keys:
//
//   kill                      empty if the kill is enforced, else the outcome
//   <pr_key>                  the URL of the pull request
//   <notify_key>:<channel>    empty; the key <notify_key> alone stands for all channels
//   intent:<one of these two> the key of the effect, which is 24 hex digits

#pragma once

#include "api/control/controller/records.h"

namespace api::controller {

struct Reaction {
  // These are the members of the event. `rollout` is empty for an experiment's own verdict.
  std::string rollout = {};
  std::string experiment = {};
  std::string axis = {};
  std::string verdict = {};
  std::string reason = {};
  JsonValue report = JsonObject();

  // Asks for a kill of `experiment` and names the source of the evidence. Only `gateway` kills.
  std::optional<std::string> kill_source = {};

  // The outbox fills in the intent and the marker. It ignores the request if there is no forge. An
  // error says why none could be planned, and counts as a failed attempt.
  std::optional<absl::StatusOr<proposals::PullRequest>> pull_request = {};
  // An urgent event goes out even if its pull request failed. Others wait for the pull request.
  bool is_urgent = false;

  std::string pr_key = "pr";
  std::string notify_key = "notify";
  Entries done = {};
  // These entries are recorded in the transaction of the kill and the intents, unless they are
  // done.
  Entries decision = {};
  // Returns the writes that add entries to `done` as it is stored now. It is called until the tick
  // ends, and its writes may fail, so it must read from Records each time and keep no state.
  std::function<absl::StatusOr<Writes>(const Entries&)> record = {};
};

}  // namespace api::controller
