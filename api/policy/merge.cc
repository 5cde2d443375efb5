#include "api/policy/merge.h"

#include <utility>

#include "api/policy/bounds.h"
#include "api/policy/fields.h"
#include "api/policy/messages.h"

namespace api::policy {
namespace {

void Unite(const JsonArray& more, JsonArray& list) {
  NameSet seen;
  for (const JsonValue& element : list) {
    seen.insert(CanonicalJson(element));
  }
  for (const JsonValue& element : more) {
    if (seen.insert(CanonicalJson(element)).second) {
      list.push_back(element);
    }
  }
}

void MergeField(const Field& field, const JsonValue& over, JsonValue& base) {
  const bool is_record = field.shape == Field::Shape::kOne && field.type == Field::Type::kRecord;
  // A route has either a model or targets, so the two forms do not mix.
  const bool changes_form = is_record && field.Has(Field::kRoute) &&
                            ListAt(over, "targets").empty() != ListAt(base, "targets").empty();
  if (over.is_object() && base.is_object() && !changes_form) {
    for (const auto& member : over.get_object()) {
      MergeField(is_record ? *field.Member(member.key()) : field.Element(), member.value(),
                 base.get_object()[member.key()]);
    }
  } else if (field.Has(Field::kAddsUp) && base.is_array()) {
    Unite(ListAt(over, ""), base.get_array());
  } else if (base.is_null() || !IsEmptyValue(over) || field.Has(Field::kWarnsIfEmpty) ||
             (field.type == Field::Type::kAny && !over.is_null())) {
    base = over;
  }
}

}  // namespace

void MergeDocument(std::string_view kind, const JsonValue& over, JsonValue& base) {
  MergeField(*KindRecords().Member(kind), over, base);
}

void MergeProfile(const JsonValue& over, JsonValue& base) {
  MergeDocument("Profile", over, base);
  const std::string mode = SandboxModeOf(over);
  for (const auto& [section, field] : {std::pair("permissions", "sandbox"), {"sandbox", "mode"}}) {
    const std::string path = MemberPath(section, field);
    if (!mode.empty() && TextAt(over, path).empty() && !TextAt(base, path).empty()) {
      base.at(section).at(field) = mode;
    }
  }
}

std::string SandboxModeOf(const JsonValue& profile) {
  return TextOr(profile, "permissions.sandbox", TextAt(profile, "sandbox.mode"));
}

JsonValue WithOverlay(JsonValue profile, const Unit& unit) {
  const JsonValue& overlay = ValueAt(unit.json, "overlay");
  JsonArray servers = ListAt(profile, "mcp.servers");
  std::string instructions = TextAt(profile, "instructions");
  MergeProfile(overlay, profile);
  // Unlike `extends`, an overlay adds to the servers and the instructions.
  if (!servers.empty()) {
    Unite(ListAt(overlay, "mcp.servers"), servers);
    profile.at("mcp").at("servers") = std::move(servers);
  }
  if (const std::string more = TextAt(overlay, "instructions");
      !more.empty() && !instructions.empty()) {
    instructions.erase(instructions.find_last_not_of('\n') + 1);
    profile.at("instructions") = instructions + "\n\n" + more;
  }
  return profile;
}

std::vector<const Unit*> UnitChain(const Policy& policy, const Unit& unit) {
  std::vector<const Unit*> chain = {&unit};
  while (!chain.back()->parent.empty()) {
    chain.push_back(policy.FindUnit(chain.back()->parent));
    if (chain.back() == nullptr || chain.size() > kMaxChainLength) {
      return {};
    }
  }
  return {chain.rbegin(), chain.rend()};
}

absl::StatusOr<JsonValue> ResolveProfile(const Policy& policy, std::string_view name,
                                         const Unit* unit) {
  const Profile* profile = policy.FindProfile(name);
  if (profile == nullptr) {
    return absl::InvalidArgumentError("unknown profile " + Quoted(name));
  }
  if (unit == nullptr || !profile->resolved.ok()) {
    return profile->resolved;
  }
  const std::vector<const Unit*> chain = UnitChain(policy, *unit);
  if (chain.empty()) {
    return absl::InvalidArgumentError("unit " + Quoted(unit->name) + " has no top-level ancestor");
  }
  JsonValue merged = *profile->resolved;
  for (const Unit* level : chain) {
    merged = WithOverlay(std::move(merged), *level);
  }
  return merged;
}

}  // namespace api::policy
