#include "api/console/profile.h"

#include <algorithm>

#include "api/control/requests/items.h"
#include "api/control/requests/review.h"
#include "api/policy/harnesses.h"
#include "api/policy/merge.h"
#include "api/policy/views.h"

namespace api {
namespace {

bool UpstreamSpeaks(const JsonValue& upstream, std::string_view protocol) {
  const std::string kind = TextAt(upstream, "kind");
  if (kind == "orchestrator") {
    // Unless it lists its protocols, it may translate any.
    const policy::NameSet served = policy::NameSetAt(upstream, "serves");
    return served.empty() || served.contains(protocol);
  }
  if (protocol == "anthropic-messages") {
    return kind == "anthropic" || kind == "bedrock" || kind == "vertex";
  }
  if (protocol == "openai-responses") {
    return kind == "openai" || kind == "azure-openai";
  }
  return kind == (protocol == "bedrock-invoke" ? "bedrock" : protocol);
}

bool RouteSpeaks(const JsonValue& gateway, const JsonValue& route, std::string_view protocol) {
  if (const JsonArray& targets = ListAt(route, "targets"); !targets.empty()) {
    return std::ranges::any_of(
        targets, [&](const JsonValue& target) { return RouteSpeaks(gateway, target, protocol); });
  }
  const JsonValue* upstream = MapAt(gateway, "upstreams").if_contains(TextAt(route, "upstream"));
  return upstream == nullptr ? TextAt(gateway, "engine") == "external"
                             : UpstreamSpeaks(*upstream, protocol);
}

}  // namespace

OwnProfile::OwnProfile(const policy::Policy& org, std::string_view user, policy::Groups groups)
    : org_(org), ring_(policy::RingOf(org, user, groups)) {
  if (ring_ != nullptr) {
    profile_ = policy::ResolveProfile(org, ring_->profile, policy::UnitOf(org, user, groups))
                   .value_or(nullptr);
  }
}

policy::Names OwnProfile::McpServers() const {
  policy::Names names;
  const policy::NameSet denied = policy::NameSetAt(profile_, "mcp.denied");
  for (const JsonValue& server : ListAt(profile_, "mcp.servers")) {
    if (!denied.contains(TextAt(server, "name"))) {
      names.push_back(TextAt(server, "name"));
    }
  }
  return names;
}

policy::Names OwnProfile::ModelsOf(std::string_view harness) const {
  const policy::Harness* known = policy::FindHarness(harness);
  if (!org_.gateway || known == nullptr) {
    return {};
  }
  const JsonValue& gateway = org_.gateway->json;
  const std::string protocol =
      TextOr(gateway, policy::MemberPath("protocols", harness), known->protocol);
  policy::Names aliases = NamesAt(profile_, "models.allowed");
  if (aliases.empty()) {
    const policy::NameSet all = RequestableItems(org_, "model");
    aliases.assign(all.begin(), all.end());
  }
  std::erase_if(aliases, [&](const std::string& alias) {
    const JsonValue* route = MapAt(gateway, "models").if_contains(alias);
    return protocol.empty() || route == nullptr || !RouteSpeaks(gateway, *route, protocol);
  });
  return aliases;
}

void OwnProfile::WriteProfile(JsonWriter& json) const {
  if (profile_.is_null()) {
    return;
  }
  const std::string default_model = TextAt(profile_, "models.default");
  JsonObject versions;
  JsonObject models;
  JsonObject defaults;
  for (const auto& [name, harness] : MapAt(profile_, "harnesses")) {
    const policy::Names reached = ModelsOf(name);
    const std::string first = TextOr(harness, "model", default_model);
    versions[name] = TextAt(harness, "version");
    models[name] = JsonTexts(reached);
    if (std::ranges::count(reached, first) > 0) {
      defaults[name] = first;
    }
  }
  json.Key("profile").BeginObject();
  json.Key("name").String(ring_->profile);
  json.Key("harnesses").Value(versions);
  WriteTexts("models", NamesAt(profile_, "models.allowed"), json);
  json.Key("defaultModel").String(default_model);
  WriteTexts("mcpServers", McpServers(), json);
  WriteIfSet("sandbox", policy::SandboxModeOf(profile_), json);
  json.Key("harnessModels").Value(models);
  json.Key("harnessDefault").Value(defaults).EndObject();
}

policy::NameSet OwnProfile::Lacking(std::string_view kind) const {
  policy::Names held;
  if (kind == "harness") {
    for (const auto& harness : MapAt(profile_, "harnesses")) {
      held.emplace_back(harness.key());
    }
  } else if (kind == "mcp-server") {
    held = McpServers();
    // An approval cannot lift a denial.
    std::ranges::move(NamesAt(profile_, "mcp.denied"), std::back_inserter(held));
  } else if (kind == "model") {
    held = NamesAt(profile_, "models.allowed");
    if (held.empty()) {
      return {};  // Without an allow list the user has every model.
    }
  } else if (ring_ != nullptr) {
    held.push_back(ring_->name);
  }
  policy::NameSet items = RequestableItems(org_, kind);
  for (const std::string& item : held) {
    items.erase(item);
  }
  return items;
}

void OwnProfile::WriteCatalog(const Caller& caller, JsonWriter& json) const {
  json.Key("harnesses").BeginArray();
  for (const auto& [name, harness] : MapAt(profile_, "harnesses")) {
    json.BeginObject().Key("name").String(name);
    json.Key("version").String(TextAt(harness, "version")).EndObject();
  }
  const policy::SelfService& offer = org_.self_service;
  std::map<std::string, std::string> urls;
  for (const JsonValue& server : offer.catalog) {
    urls.emplace(TextAt(server, "name"), TextAt(server, "url"));
  }
  const RequestReviewer reviewer(&org_);
  json.EndArray().Key("items").BeginArray();
  for (const auto& kind : policy::NameSet(offer.requestable.begin(), offer.requestable.end())) {
    for (const std::string& item : offer.enabled ? Lacking(kind) : policy::NameSet()) {
      json.BeginObject().Key("kind").String(kind).Key("item").String(item);
      WriteIfSet("desc", kind == "mcp-server" ? urls[item] : "", json);
      projections::AccessRequest request{
          "", caller.actor, "", kind, item, "", ring_ == nullptr ? "" : ring_->name};
      if (!reviewer.Open(request, caller, "").empty()) {
        json.Key("needsTicket").Bool(true);
      }
      json.EndObject();
    }
  }
  json.EndArray();
}

}  // namespace api
