#include "api/control/controller/reaction.h"

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::controller {

std::optional<std::string> Reaction::Done(const ActionKey& key) const {
  const auto found = done.find(key.Name(rollout.empty() ? "" : verdict));
  return found == done.end() ? std::nullopt : std::optional(found->second);
}

absl::StatusOr<Writes> Reaction::Record(const NewActions& actions, const Records& records,
                                        const engine::Clock& clock) const {
  TextMap details;  // The actions are stored in the order of their names.
  for (const auto& [key, detail] : actions) {
    details[key.Name(rollout.empty() ? "" : verdict)] = detail;
  }
  if (rollout.empty()) {
    Writes writes;
    for (const auto& [name, detail] : details) {
      const Action action{experiment, verdict, name, detail, clock.Now()};
      writes.push_back({Stream::kControllerState, action.id(), action.Encode()});
    }
    return writes;
  }
  ASSIGN_OR_RETURN(rollouts::State state, LoadState(records, rollout));
  const std::size_t known = state.history.size();
  // A new halt is written with the first actions, so that the kill and the intents commit with it.
  if (halts && GUARD("rollout.halts-once", state.halted.empty())) {
    state.last = evaluation;
    state.last_at = engine::FormatTimestamp(clock.Now());
    state.Append({state.last_at, "halt", step_index, step_name, verdict, "", source, reason});
  }
  for (const auto& [name, detail] : details) {
    state.Append(
        {engine::FormatTimestamp(clock.Now()), "action", step_index, step_name, detail, name});
  }
  return state.history.size() == known ? Writes() : Writes{WriteOf(state)};
}

absl::StatusOr<rollouts::State> LoadState(const Records& records, const std::string& rollout) {
  ASSIGN_OR_RETURN(const auto text,
                   records.Find(Stream::kDocuments, {rollouts::kStateKind, rollout}));
  return text ? rollouts::State::Parse(rollout, *text) : rollouts::State{rollout};
}

Write WriteOf(const rollouts::State& state) {
  return {Stream::kDocuments, {rollouts::kStateKind, state.rollout}, state.Encode()};
}

}  // namespace api::controller
