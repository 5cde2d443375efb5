// Checks that the overlay of each unit only tightens every profile that users get. Merging cannot
// turn a flag off or shorten a deny list, so those need no check.

#include <algorithm>
#include <initializer_list>

#include <absl/strings/str_format.h>

#include "api/policy/fields.h"
#include "api/policy/merge.h"
#include "api/policy/messages.h"
#include "api/policy/validate.h"
#include "engine/base/guard.h"

namespace api::policy {
namespace {

NameSet CanonicalElements(const JsonValue& value, std::string_view path) {
  NameSet elements;
  for (const JsonValue& element : ListAt(value, path)) {
    elements.insert(CanonicalJson(element));
  }
  return elements;
}

// halos.yaml lets units add these.
struct Allowances {
  explicit Allowances(const JsonValue& root)
      : hooks(FlagAt(root, "delegation.allowHooks")),
        env(NameSetAt(root, "delegation.envKeys")),
        servers(CanonicalElements(root, "selfService.catalog")),
        agent_depth(NumberAt(root, "agents.maxDepth") > 0 ? NumberAt(root, "agents.maxDepth") : 2) {
  }

  bool hooks;
  NameSet env;
  NameSet servers;
  double agent_depth;
};

// Compares one profile before and after one overlay.
struct OverlayCheck {
  const Allowances& allowed;
  const Unit& unit;
  const JsonValue& before;
  const JsonValue& after;
  Findings& findings;

  void Require(bool holds, std::string_view path, std::string_view what) const {
    if (!GUARD("policy.overlay_tightens", holds)) {
      findings.Error(unit, MemberPath("overlay", path),
                     absl::StrFormat("the overlay loosens profile %s: %s",
                                     Quoted(ViewOf(before.at("name"))), what));
    }
  }

  void NoLooser(std::string_view path, std::string_view if_unset,
                std::initializer_list<std::string_view> strictest_first,
                std::string_view written_at = {}) const {
    const std::string old_value = TextOr(before, path, if_unset);
    Require(std::ranges::find(strictest_first, TextOr(after, path, if_unset)) <=
                std::ranges::find(strictest_first, old_value),
            written_at.empty() ? path : written_at,
            "the value must be at least as strict as " + Quoted(old_value));
  }

  void Subset(const JsonValue& part, const JsonValue& whole, std::string_view path,
              const std::string& verb) const {
    const NameSet listed = NameSetAt(whole, path);
    for (const std::string& entry : NamesAt(part, path)) {
      if (!listed.contains(entry)) {
        return Require(false, path, absl::StrFormat("it %s %s", verb, Quoted(entry)));
      }
    }
  }

  void Permissions() const {
    NoLooser("permissions.mode", "default", {"plan", "default", "acceptEdits", "auto"});
    Subset(after, before, "permissions.allow", "adds");
    Subset(before, after, "permissions.ask", "drops");
    if (TextAt(before, "egress.default") == "deny" ||
        !ListAt(before, "egress.allowedDomains").empty() ||
        !ListAt(before, "egress.presets").empty()) {
      NoLooser("egress.default", "deny", {"deny"});
      Subset(after, before, "egress.allowedDomains", "adds");
      Subset(after, before, "egress.presets", "adds");
    }
  }

  void Sandbox() const {
    const std::string mode = TextAt(unit.json, "overlay.sandbox.mode");
    Require(mode.empty() || mode == SandboxModeOf(unit.json.at("overlay")), "sandbox.mode",
            "the value must be that of permissions.sandbox");
    NoLooser("permissions.sandbox", "off", {"read-only", "workspace-write", "off"},
             mode.empty() ? "" : "sandbox.mode");
    Subset(after, before, "sandbox.writableRoots", "adds");
  }

  void ModelsAndAgents() const {
    for (const char* path : {"models.allowed", "agents.remote"}) {
      if (!ListAt(before, path).empty()) {
        Subset(after, before, path, "adds");
      }
    }
    const NameSet models = NameSetAt(after, "models.allowed");
    const std::string model = TextAt(unit.json, "overlay.models.default");
    Require(model.empty() || models.empty() || models.contains(model), "models.default",
            "the model is not in models.allowed");
    const double depth = NumberAt(before, "agents.maxDepth");
    Require(NumberAt(after, "agents.maxDepth") <= (depth > 0 ? depth : allowed.agent_depth),
            "agents.maxDepth", "it raises the depth");
  }

  void FixedValues() const {
    for (const char* path :
         {"telemetry.otlpEndpoint", "telemetry.protocol", "telemetry.logPrompts"}) {
      Require(ValueAt(before, path) == ValueAt(after, path), path, "it changes the value");
    }
    for (const char* path : {"telemetry.attributes", "env"}) {
      for (const auto& entry : MapAt(before, path)) {
        Require(MapAt(after, path).at(entry.key()) == entry.value(), MemberPath(path, entry.key()),
                "it changes the value");
      }
    }
  }

  void Additions() const {
    for (const auto& entry : MapAt(after, "env")) {
      const std::string_view key = entry.key();
      Require(MapAt(before, "env").contains(key) || allowed.env.contains(key),
              MemberPath("env", key), "the variable is not in delegation.envKeys");
    }
    Require(allowed.hooks || ListAt(before, "hooks.items") == ListAt(after, "hooks.items"),
            "hooks.items", "new hooks need delegation.allowHooks");
    const NameSet old_servers = CanonicalElements(before, "mcp.servers");
    NameSet names;
    for (const JsonValue& server : ListAt(after, "mcp.servers")) {
      const std::string name = TextAt(server, "name");
      const bool is_new_name = names.insert(name).second;
      if (const std::string text = CanonicalJson(server); !old_servers.contains(text)) {
        Require(is_new_name, "mcp.servers", "it redefines " + Quoted(name));
        Require(allowed.servers.contains(text), "mcp.servers",
                Quoted(name) + " is not exactly as in selfService.catalog");
      }
    }
  }
};

// Fields of one section that the checks compare with each other. No check reads the other fields,
// such as the instructions and the deny lists, which are most of a profile.
struct CheckedPart {
  const char* section;
  std::string_view fields;  // Empty: all of them.
};
constexpr CheckedPart kCheckedParts[] = {
    {"permissions", "mode, sandbox"},
    {"permissions", "allow"},
    {"permissions", "ask"},
    {"egress", "default, allowedDomains, presets"},
    {"sandbox", "writableRoots"},
    {"models", ""},
    {"agents", ""},
    {"telemetry", ""},
    {"env", ""},
    {"hooks", "items"},
    {"mcp", "servers"},
};

JsonObject PartOfProfile(const JsonValue& profile, const CheckedPart& part) {
  JsonObject fields;
  for (const auto& member : MapAt(profile, part.section)) {
    if (part.fields.empty() || IsOneOf(member.key(), part.fields)) {
      fields[member.key()] = member.value();
    }
  }
  // The sandbox mode has two places, and the checks read it from this one.
  if (const std::string mode = SandboxModeOf(profile);
      IsOneOf("sandbox", part.fields) && !mode.empty()) {
    fields["sandbox"] = mode;
  }
  return fields;
}

// A unit whose overlay has the part, with only that part.
struct PartialOverlay {
  const Unit* unit;
  const Unit* above;  // The nearest ancestor whose overlay has the part too, or null.
  Unit reduced;
  std::size_t bytes;
};

// Returns them by depth, so parents come first.
std::multimap<std::size_t, PartialOverlay> OverlaysWithPart(const Policy& policy,
                                                            const CheckedPart& part) {
  std::map<const Unit*, JsonObject> parts;
  for (const Unit& unit : policy.units) {
    if (JsonObject fields = PartOfProfile(unit.json.at("overlay"), part); !fields.empty()) {
      parts[&unit] = std::move(fields);
    }
  }
  std::multimap<std::size_t, PartialOverlay> overlays;
  for (const auto& [unit, fields] : parts) {
    const std::vector<const Unit*> chain = UnitChain(policy, *unit);
    PartialOverlay overlay{unit, nullptr, Unit(), CanonicalJson(fields).size()};
    overlay.reduced.json.emplace_object()["overlay"].emplace_object()[part.section] = fields;
    for (const Unit* level : chain) {
      overlay.above = level != unit && parts.contains(level) ? level : overlay.above;
    }
    if (!chain.empty()) {
      overlays.emplace(chain.size(), std::move(overlay));
    }
  }
  return overlays;
}

// Checks the overlays against one profile's part. Returns false if that takes too much.
bool CheckPartOfProfile(const Allowances& allowed, const JsonValue& base,
                        const std::multimap<std::size_t, PartialOverlay>& overlays,
                        std::size_t& compared_bytes, Findings& findings) {
  std::map<const Unit*, std::pair<JsonValue, std::size_t>> merged;
  merged[nullptr] = {base, CanonicalJson(base).size()};
  const std::size_t limit = std::min(compared_bytes + kMaxMergedBytes, kMaxComparedBytes);
  for (const auto& [depth, overlay] : overlays) {
    const auto& [before, bytes] = merged[overlay.above];
    compared_bytes += bytes + overlay.bytes;
    if (compared_bytes > limit) {
      findings.Error(*overlay.unit, "overlay",
                     "the overlays and the lists that they change are too large to compare");
      return false;
    }
    auto& after = merged[overlay.unit];
    after = {WithOverlay(before, overlay.reduced), bytes + overlay.bytes};
    const OverlayCheck check{allowed, *overlay.unit, before, after.first, findings};
    check.Permissions();
    check.Sandbox();
    check.ModelsAndAgents();
    check.FixedValues();
    check.Additions();
  }
  return true;
}

}  // namespace

void CheckOverlays(const Policy& policy, Findings& findings) {
  const Allowances allowed(policy.root.json);
  const NameSet shipped = ShippedProfiles(policy);
  std::size_t compared_bytes = 0;
  for (const CheckedPart& part : kCheckedParts) {
    const auto overlays = OverlaysWithPart(policy, part);
    NameSet seen;
    for (const std::string& name : overlays.empty() ? NameSet() : shipped) {
      const Profile* profile = policy.FindProfile(name);
      if (profile == nullptr || !profile->resolved.ok()) {
        continue;
      }
      // Profiles mostly inherit a part, and one check then covers them all.
      const JsonObject fields = PartOfProfile(*profile->resolved, part);
      const JsonValue base = JsonObject{{"name", name}, {part.section, fields}};
      if (seen.insert(CanonicalJson(fields)).second &&
          !CheckPartOfProfile(allowed, base, overlays, compared_bytes, findings)) {
        return;
      }
    }
  }
}

}  // namespace api::policy
