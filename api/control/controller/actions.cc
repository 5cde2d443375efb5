#include "api/control/controller/actions.h"

namespace api::controller {

constexpr char kActionKind[] = "action";

std::string ActionKey::Name(const std::string& verdict) const {
  constexpr const char* kNames[] = {"rollback", "hold", "kill", "pr", "notify"};
  std::string name = std::string(is_intent ? "intent:" : "") + kNames[kind];
  name += verdict.empty() || kind == kKill ? "" : ":" + verdict;
  return channel.empty() ? name : name + ":" + channel;
}

Action Action::From(const JsonFields& fields) {
  return {fields.RequiredText("experiment"), fields.Text("verdict"), fields.RequiredText("action"),
          fields.Text("detail"), fields.Time("at").value_or(engine::Timestamp())};
}

std::string Action::Encode() const {
  std::string text;
  JsonWriter json(text);
  json.BeginObject().Key("experiment").String(experiment);
  json.Key("verdict").String(verdict).Key("action").String(action);
  WriteIfSet("detail", detail, json);
  json.Key("at").String(engine::FormatTimestamp(at)).EndObject();
  return text;
}

engine::DocumentId Action::id() const {
  return {kActionKind, experiment + "/" + verdict + "/" + action};
}

std::string ActionPrefix(const std::string& experiment) {
  return engine::DocumentKey({kActionKind, experiment + "/"});
}

}  // namespace api::controller
