#include "api/control/requests/work.h"

#include <boost/json/serialize.hpp>

#include "api/common/json_path.h"
#include "api/identity/secrets.h"

namespace api {
namespace {

JsonArray JsonOfEdits(const std::vector<proposals::Edit>& edits) {
  JsonArray list;
  for (const proposals::Edit& edit : edits) {
    list.push_back(JsonObject{{"kind", edit.kind},
                              {"name", edit.name},
                              {"path", JsonTexts(edit.path)},
                              {"value", edit.value},
                              {"action", static_cast<int>(edit.action)}});
  }
  return list;
}

bool MayBeSameField(const proposals::Edit& a, const proposals::Edit& b) {
  // Only the base branch knows which name belongs to the index of a rule.
  const auto names_rule = [](const proposals::Edit& edit) {
    return edit.path.size() > 1 &&
           edit.path[1].find_first_not_of("0123456789") != std::string::npos;
  };
  return a.kind == b.kind && a.name == b.name &&
         (a.path == b.path || (a.path.back() == b.path.back() && names_rule(a) != names_rule(b)));
}

}  // namespace

EffectWork EffectWork::FromJson(std::string_view text) {
  const JsonValue json = ParseJson(text, JsonNumbers::kNearest, true).value.value_or(nullptr);
  EffectWork work{{TextAt(json, "actor"),
                   TextAt(json, "action"),
                   TextAt(json, "target"),
                   TextAt(json, "ip"),
                   TextAt(json, "requestId"),
                   {}},
                  TextAt(json, "note"),
                  TextAt(json, "branchPrefix"),
                  TextAt(json, "title"),
                  TextAt(json, "body")};
  for (const auto& detail : MapAt(json, "details")) {
    work.audit.details[detail.key()] = TextAt(detail.value(), "");
  }
  for (const JsonValue& edit : ListAt(json, "edits")) {
    work.edits.push_back({TextAt(edit, "kind"), TextAt(edit, "name"), NamesAt(edit, "path"),
                          ValueAt(edit, "value"),
                          static_cast<proposals::Edit::Action>(NumberAt(edit, "action"))});
  }
  return work;
}

std::string EffectWork::ToJson() const {
  std::string text;
  JsonWriter json(text);
  json.BeginObject().Key("actor").String(audit.actor).Key("action").String(audit.action);
  json.Key("target").String(audit.target).Key("ip").String(audit.ip);
  json.Key("requestId").String(audit.request_id).Key("details").BeginObject();
  for (const auto& [key, value] : audit.details) {
    json.Key(key).String(value);
  }
  json.EndObject().Key("note").String(note).Key("branchPrefix").String(branch_prefix);
  json.Key("title").String(title).Key("body").String(body);
  // The canonical form would reorder the keys of a catalog entry.
  json.Key("edits").Raw(boost::json::serialize(JsonOfEdits(edits))).EndObject();
  return text;
}

std::string EffectWork::Change() const {
  return "change/" + TokenHash(CanonicalJson(JsonOfEdits(edits)));
}

std::string EffectWork::Subject() const {
  return is_decision() ? "request/" + audit.target : Change();
}

bool EffectWork::Overlaps(const EffectWork& other) const {
  return std::ranges::find_first_of(edits, other.edits, MayBeSameField) != edits.end();
}

std::string EffectWork::NewEffectId() const {
  return TokenHash(is_decision() ? Subject() : RandomToken()).substr(0, 24);
}

proposals::PullRequest EffectWork::ToPullRequest(const std::string& effect_id) const {
  const bool is_toggle = audit.action == kToggleAction;
  return {.branch_prefix = is_toggle ? branch_prefix + "-" + effect_id.substr(0, 6) : branch_prefix,
          .intent = effect_id,
          .title = title,
          .body = body,
          .edits = edits,
          .new_errors = is_toggle ? proposals::NewErrors::kRefuse : proposals::NewErrors::kAllow,
          .shows_diff = !is_decision()};
}

}  // namespace api
