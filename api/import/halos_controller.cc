// Reads Halos' kills, and what its controller did.

#include "api/control/controller/actions.h"
#include "api/control/governance/freeze.h"
#include "api/import/halos_files.h"
#include "api/policy/rollouts/state.h"
#include "engine/base/status_macros.h"
#include "schemas/codec.h"
#include "schemas/killswitch_generated.h"
#include "schemas/streams.h"

namespace api::importing {

// Every line becomes a record, so the list keeps its version. The incident freeze kills nothing.
absl::Status ReadHalosKills(HalosFile& file) {
  std::string freeze;
  RETURN_IF_ERROR(file.ReadLines([&](const JsonFields& line) {
    const bool is_freeze = line.Text("experiment") == kHalosFreezeKey;
    flatbuffers::FlatBufferBuilder body;
    const auto name = body.CreateString(line.RequiredText("experiment"));
    const auto by = body.CreateString(line.Text("by"));
    const auto kill = schemas::CreateKill(
        body, name,
        line.Bool("killed") && !is_freeze ? schemas::KillState::kKilled : schemas::KillState::kLive,
        by, body.CreateString(line.Text("reason")),
        line.Time("at").value_or(file.journal.now()).micros);
    if (is_freeze && line.fault().empty()) {
      const JsonObject note{
          {"by", line.Text("by")}, {"reason", line.Text("reason")}, {"at", line.Value("at")}};
      freeze = line.Bool("killed") ? CanonicalJson(note) : "";
    }
    return line.fault().empty() ? file.journal.Add({.stream = schemas::kKillSwitchStream,
                                                    .key = {},
                                                    .payload = schemas::Encode(body, kill)})
                                : absl::OkStatus();
  }));
  return freeze.empty()
             ? absl::OkStatus()
             : file.journal.AddDocument(schemas::kDocumentsStream,
                                        {governance::kFreezeKind, policy::kIncidentFreeze}, freeze);
}

absl::Status ReadHalosActions(HalosFile& file) {
  std::map<std::string, controller::Action> actions;
  RETURN_IF_ERROR(file.ReadLines([&actions](const JsonFields& line) {
    if (line.Bool("reset")) {
      const std::string prefix = controller::ActionPrefix(line.RequiredText("experiment"));
      actions.erase(actions.lower_bound(prefix), actions.lower_bound(prefix + '\xff'));
    } else if (const auto action = controller::Action::From(line); line.fault().empty()) {
      actions[engine::DocumentKey(action.id())] = action;
    }
    return absl::OkStatus();
  }));
  for (const auto& [key, action] : actions) {
    RETURN_IF_ERROR(
        file.journal.AddDocument(schemas::kControllerStateStream, action.id(), action.Encode()));
  }
  return absl::OkStatus();
}

absl::Status ReadHalosRollout(HalosFile& file) {
  ASSIGN_OR_RETURN(const std::string text, file.text());
  ASSIGN_OR_RETURN(const auto state, rollouts::State::Parse(file.name, text));
  file.copied = 1;
  return file.journal.AddDocument(schemas::kDocumentsStream, {rollouts::kStateKind, file.name},
                                  state.Encode());
}

}  // namespace api::importing
