#include "api/policy/rollouts/state.h"

#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "engine/audit/audit_chain.h"
#include "engine/audit/audit_text.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/documents.h"

namespace api::rollouts {
namespace {

void AppendUnlessEmpty(const char* name, const std::string& text, std::string& out) {
  if (!text.empty()) {
    out.append(",\"").append(name).append("\":");
    engine::AppendAuditText(text, out);
  }
}

std::string HashBefore(const std::vector<HistoryEntry>& history, std::size_t index) {
  return index == 0 ? "" : history[index - 1].hash;
}

std::string HistoryEntryText(const std::vector<HistoryEntry>& history, std::size_t index) {
  const HistoryEntry& entry = history[index];
  std::string out = absl::StrFormat(R"({"seq":%d)", index + 1);
  AppendUnlessEmpty("at", entry.at, out);
  AppendUnlessEmpty("event", entry.event, out);
  out += absl::StrFormat(R"(,"index":%d)", entry.index);
  AppendUnlessEmpty("step", entry.step, out);
  AppendUnlessEmpty("detail", entry.detail, out);
  AppendUnlessEmpty("key", entry.key, out);
  AppendUnlessEmpty("source", entry.source, out);
  AppendUnlessEmpty("reason", entry.reason, out);
  return out +
         absl::StrFormat(R"(,"prev":"%s","hash":"%s"})", HashBefore(history, index), entry.hash);
}

JsonObject ExposureJson(const Exposure& exposure) {
  JsonObject json{{"treatment", exposure.treatment},
                  {"bakeStart", engine::FormatTimestamp(exposure.bake_start)}};
  if (exposure.since) {
    json["since"] = engine::FormatTimestamp(*exposure.since);
  }
  if (exposure.stopped_at) {
    json["stoppedAt"] = engine::FormatTimestamp(*exposure.stopped_at);
  }
  return json;
}

}  // namespace

void State::Append(HistoryEntry entry) {
  if (entry.event == "enter") {
    step = entry.index;
    step_name = entry.step;
    entered_at = entry.at;
  }
  if (entry.event == "enter" || entry.event == "resume") {
    halted = halt_source = halt_reason = "";
    done.clear();
  } else if (entry.event == "halt") {
    halted = entry.detail;
    halt_source = entry.source;
    halt_reason = entry.reason;
  } else if (entry.event == "action") {
    done[absl::StrFormat("%d/%s", entry.index, entry.key)] = entry.detail;
  }
  entry.hash.clear();
  history.push_back(std::move(entry));
  history.back().hash = engine::AuditHash(HistoryEntryText(history, history.size() - 1));
}

absl::StatusOr<State> State::Parse(const std::string& rollout, std::string_view text) {
  const JsonFields stored(text);
  State state{.rollout = rollout, .last = stored.Value("last")};
  if (stored.Time("lastAt")) {
    state.last_at = stored.Text("lastAt");
  }
  if (stored.Has("exposure")) {
    const JsonFields exposure = stored.Object("exposure");
    state.exposure = Exposure{exposure.Text("treatment"), exposure.Time("since"),
                              exposure.Time("bakeStart").value_or(engine::Timestamp()),
                              exposure.Time("stoppedAt")};
  }
  for (const JsonFields& entry : stored.Objects("history")) {
    const std::size_t index = state.history.size();
    state.Append({entry.Text("at"), entry.Text("event"), entry.Integer("index"), entry.Text("step"),
                  entry.Text("detail"), entry.Text("key"), entry.Text("source"),
                  entry.Text("reason")});
    const bool links = std::cmp_equal(entry.Integer("seq"), index + 1) &&
                       entry.Text("prev") == HashBefore(state.history, index) &&
                       entry.Text("hash") == state.history[index].hash;
    if (!GUARD("rollout.chain", links)) {
      return absl::DataLossError(
          absl::StrFormat("history hash chain does not verify at seq %d", index + 1));
    }
  }
  const bool is_replay =
      stored.Integer("step") == state.step && stored.Text("halted") == state.halted &&
      stored.Text("haltSource") == state.halt_source && stored.TextMap("done") == state.done;
  if (!stored.fault().empty()) {
    return absl::DataLossError(stored.fault());
  }
  if (stored.Text("rollout") != rollout) {
    return absl::DataLossError("the state belongs to another rollout");
  }
  if (!GUARD("rollout.replay", is_replay)) {
    return absl::DataLossError(
        "history hash chain does not verify: step, halted, haltSource or done differ from it");
  }
  return state;
}

absl::StatusOr<State> State::In(const engine::View& view, const std::string& rollout) {
  ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::Documents>(view));
  const projections::Document* stored = documents->Find({kStateKind, rollout});
  return stored == nullptr ? State{rollout} : Parse(rollout, stored->body);
}

std::map<std::string, std::string> State::DoneInStep() const {
  const std::string prefix = absl::StrFormat("%d/", step);
  std::map<std::string, std::string> actions;
  for (const auto& [key, detail] : done) {
    if (key.starts_with(prefix)) {
      actions[key.substr(prefix.size())] = detail;
    }
  }
  return actions;
}

bool State::IsAt(const Rollout& live) const {
  return step == live.live && step_name == TextAt(live.step(live.live), "name");
}

std::string State::Encode() const {
  std::string out =
      absl::StrFormat(R"({"rollout":%s,"step":%d)", CanonicalJson(JsonValue(rollout)), step);
  AppendUnlessEmpty("stepName", step_name, out);
  AppendUnlessEmpty("enteredAt", entered_at, out);
  AppendUnlessEmpty("halted", halted, out);
  AppendUnlessEmpty("haltSource", halt_source, out);
  AppendUnlessEmpty("haltReason", halt_reason, out);
  if (!done.empty()) {
    out += R"(,"done":)" + CanonicalJson(JsonObjectOf(done));
  }
  if (!last.is_null()) {
    out += R"(,"last":)" + CanonicalJson(last);
  }
  AppendUnlessEmpty("lastAt", last_at, out);
  if (exposure) {
    out += R"(,"exposure":)" + CanonicalJson(ExposureJson(*exposure));
  }
  out += R"(,"history":[)";
  for (std::size_t i = 0; i < history.size(); ++i) {
    out.append(i == 0 ? "" : ",").append(HistoryEntryText(history, i));
  }
  return out + "]}";
}

}  // namespace api::rollouts
