// Checks that the overlay of each unit only tightens every profile that users get. Merging cannot
// turn a flag off or shorten a deny list, so those need no check.

#include <algorithm>
#include <initializer_list>

#include <absl/strings/str_format.h>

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
                std::initializer_list<std::string_view> strictest_first) const {
    const std::string old_value = TextOr(before, path, if_unset);
    Require(std::ranges::find(strictest_first, TextOr(after, path, if_unset)) <=
                std::ranges::find(strictest_first, old_value),
            path, "the value must be at least as strict as " + Quoted(old_value));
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
    NoLooser("permissions.sandbox", "off", {"read-only", "workspace-write", "off"});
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

}  // namespace

void CheckOverlays(const Policy& policy, Findings& findings) {
  const Allowances allowed(policy.root.json);
  std::multimap<std::size_t, const Unit*> parents_first;
  for (const Unit& unit : policy.units) {
    if (const std::size_t depth = UnitChain(policy, unit).size(); depth > 0) {
      parents_first.emplace(depth, &unit);
    }
  }
  std::size_t bytes = 0;
  for (const std::string& name : ShippedProfiles(policy)) {
    const Profile* profile = policy.FindProfile(name);
    if (profile == nullptr || !profile->resolved.ok()) {
      continue;
    }
    std::map<std::string_view, JsonValue> by_unit;
    for (const auto& [depth, unit] : parents_first) {
      const JsonValue& before = depth == 1 ? *profile->resolved : by_unit[unit->parent];
      const JsonValue& after = by_unit[unit->name] = WithOverlay(before, *unit);
      bytes += CanonicalJson(after).size() + CanonicalJson(unit->json.at("overlay")).size();
      if (bytes > kMaxMergedBytes) {
        return findings.Error(*unit, "overlay",
                              absl::StrFormat("the profiles of all units exceed %d MiB",
                                              kMaxMergedBytes / kMebibyte));
      }
      const OverlayCheck check{allowed, *unit, before, after, findings};
      check.Permissions();
      check.ModelsAndAgents();
      check.FixedValues();
      check.Additions();
    }
  }
}

}  // namespace api::policy
