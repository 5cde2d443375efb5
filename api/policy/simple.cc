#include "api/policy/simple.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/policy/decode.h"
#include "api/policy/harnesses.h"
#include "api/policy/merge.h"
#include "api/policy/messages.h"
#include "engine/base/status_macros.h"

namespace api::policy {
namespace {

constexpr char kSimpleKeys[] =
    "tools, provider, models, gateway, gatewayEngine, telemetry, team, safety, rollout";
constexpr char kProviders[] = "anthropic, bedrock, vertex, openai, gemini";

// The rings between the team and general availability.
struct PresetRing {
  const char* rollout;
  const char* name;
  int percent;
};
constexpr PresetRing kPresetRings[] = {{"standard", "canary", 5},
                                       {"standard", "early", 25},
                                       {"careful", "canary", 1},
                                       {"careful", "early", 5},
                                       {"careful", "broad", 25}};

absl::Status CheckChoice(const Document& root, std::string_view path, const Field& field) {
  const std::string value = TextAt(root.json, path);
  const std::string_view key = path.substr(0, path.find('.'));
  if (ValueAt(root.json, key).is_null() || IsOneOf(value, field.choices)) {
    return absl::OkStatus();
  }
  return ErrorAt(
      root.file, root.LineOf(path),
      absl::StrFormat("unknown %s %s; use one of %s", key, Quoted(value), field.choices));
}

JsonObject SimpleUpstream(const JsonValue& root, const std::string& provider) {
  const JsonValue given =
      TextAt(root, "provider.name") == provider ? ValueAt(root, "provider") : JsonValue();
  JsonObject upstream = MapAt(given, "");
  upstream["kind"] = provider;
  std::string host = absl::StrFormat("api.%s.com", provider);
  if (provider == "bedrock") {
    const std::string region = TextOr(given, "region", "us-east-1");
    upstream["region"] = region;
    host = absl::StrFormat("bedrock-runtime.%s.amazonaws.com", region);
  } else if (provider == "vertex") {
    const std::string region = TextOr(given, "region", "global");
    upstream["region"] = region;
    host = (region == "global" ? "" : region + "-") + "aiplatform.googleapis.com";
  } else if (provider == "gemini") {
    host = "generativelanguage.googleapis.com";
  } else if (provider == "openai") {
    upstream["credential"].emplace_object()["env"] = "OPENAI_API_KEY";
  }
  upstream["url"] = TextOr(given, "url", "https://" + host);
  return upstream;
}

// Returns the route that tries `ids` in order, and adds the providers that it uses.
JsonObject SimpleRoute(const JsonValue& root, const Names& ids, NameSet& providers) {
  JsonArray targets;
  for (std::string model : ids) {
    std::string provider = TextAt(root, "provider.name");
    if (const std::size_t slash = model.find('/');
        slash != std::string::npos && IsOneOf(model.substr(0, slash), kProviders)) {
      provider = model.substr(0, slash);
      model.erase(0, slash + 1);
    }
    JsonObject target = {{"model", model}, {"priority", targets.size()}};
    // An external gateway chooses its own upstreams.
    if (IsOneOf(provider, kProviders) && TextAt(root, "gatewayEngine") != "external") {
      target["upstream"] = provider;
      providers.insert(provider);
    }
    targets.push_back(std::move(target));
  }
  return targets.size() == 1 ? targets[0].get_object() : JsonObject{{"targets", targets}};
}

absl::StatusOr<JsonObject> SimpleGateway(const Document& root) {
  JsonObject models;
  NameSet providers;
  for (const auto& alias : MapAt(root.json, "models")) {
    models[alias.key()] = SimpleRoute(root.json, NamesAt(alias.value(), ""), providers);
  }
  if (!models.empty() && ListAt(root.json, "models.default").empty()) {
    return ErrorAt(root.file, root.LineOf("models"), "models needs the alias `default`");
  }
  const bool is_vertex = TextAt(root.json, "provider.name") == "vertex" &&
                         TextAt(root.json, "gatewayEngine") != "external";
  if (is_vertex ? TextAt(root.json, "provider.project").empty() : providers.contains("vertex")) {
    return ErrorAt(root.file, root.LineOf("provider"),
                   "vertex requires `provider: {name: vertex, project: ...}`");
  }
  JsonObject upstreams;
  for (const std::string& provider : providers) {
    upstreams[provider] = SimpleUpstream(root.json, provider);
  }
  JsonObject protocols;
  for (const Harness& harness : Harnesses()) {
    if (!harness.protocol.empty() && MapAt(root.json, "tools").contains(harness.name)) {
      protocols[harness.name] = harness.protocol;
    }
  }
  return JsonObject{{"kind", "Gateway"},
                    {"name", TextAt(root.json, "org") + "-gateway"},
                    {"baseURL", TextAt(root.json, "gateway")},
                    {"engine", TextAt(root.json, "gatewayEngine")},
                    {"protocols", protocols},
                    {"models", models},
                    {"upstreams", upstreams}};
}

JsonArray StrictDomains(const JsonValue& root) {
  static const RE2 host_of_url(R"(://(?:[^/@]*@)?([^/:?#]+))");
  JsonArray domains;
  for (const char* key : {"gateway", "telemetry"}) {
    if (std::string host; RE2::PartialMatch(TextAt(root, key), host_of_url, &host) &&
                          (domains.empty() || ViewOf(domains[0]) != host)) {
      domains.emplace_back(host);
    }
  }
  domains.insert(domains.end(), {"github.com", "*.githubusercontent.com"});
  return domains;
}

JsonObject SimpleProfile(const JsonValue& root) {
  const std::string safety = TextAt(root, "safety");
  JsonObject profile = {{"kind", "Profile"}, {"name", "default"}};
  profile["harnesses"] = MapAt(root, "tools");
  JsonArray deny = {"Read(./.env)", "Read(./.env.*)", "Read(./secrets/**)", "Read(~/.aws/**)",
                    "Read(~/.ssh/**)"};
  if (safety == "strict") {
    deny.insert(deny.end(), {"Read(~/.kube/**)", "Read(~/.config/gcloud/**)", "Read(**/*.pem)",
                             "Read(**/*.key)"});
    profile["egress"].emplace_object()["allowedDomains"] = StrictDomains(root);
  }
  profile["permissions"] = {{"mode", safety == "relaxed" ? "acceptEdits" : "default"},
                            {"deny", deny},
                            {"disableBypass", true},
                            {"sandbox", "workspace-write"},
                            {"sandboxRequired", safety == "strict"}};
  for (const char* key : {"mcp", "hooks"}) {
    profile[key].emplace_object()["managedOnly"] = safety != "relaxed";
  }
  const std::string endpoint = TextAt(root, "telemetry");
  profile["telemetry"] = {{"enabled", true},
                          {"otlpEndpoint", endpoint},
                          {"protocol", endpoint.empty() ? "" : "http/protobuf"}};
  JsonArray aliases;
  for (const auto& alias : MapAt(root, "models")) {
    aliases.emplace_back(alias.key());
  }
  if (!aliases.empty()) {
    profile["models"] = {{"default", "default"}, {"allowed", aliases}, {"enforce", true}};
  }
  return profile;
}

JsonObject TeamMembership(const JsonValue& root) {
  JsonArray users;
  JsonArray groups;
  for (const std::string& member : NamesAt(root, "team")) {
    (member.find('@') == std::string::npos ? groups : users).emplace_back(member);
  }
  if (users.empty() && groups.empty()) {
    groups = ListAt(root, "identity.adminGroups");
    if (groups.empty()) {
      groups.emplace_back(TextAt(root, "org") + "-ai-platform");
    }
  }
  return {{"users", users}, {"groups", groups}};
}

JsonArray SimpleRings(const JsonValue& root) {
  JsonArray rings;
  const auto add = [&rings](const char* name, const JsonObject& membership) {
    rings.push_back({{"kind", "Ring"},
                     {"name", absl::StrFormat("ring%d-%s", rings.size(), name)},
                     {"order", rings.size()},
                     {"profile", "default"},
                     {"membership", membership}});
  };
  add("team", TeamMembership(root));
  for (const PresetRing& ring : kPresetRings) {
    if (TextOr(root, "rollout", "standard") == ring.rollout) {
      add(ring.name, {{"percent", ring.percent}});
    }
  }
  add("ga", {{"default", true}});
  return rings;
}

// Issues of a generated document point to the keys that it was made from.
void PointToRoot(const Document& root, Document& generated) {
  generated.file = root.file;
  generated.lines = root.lines;
  generated.lines["baseURL"] = root.LineOf("gateway");
  generated.lines["engine"] = root.LineOf("gatewayEngine");
  generated.lines["upstreams"] = root.LineOf("provider");
  for (const auto& tool : MapAt(root.json, "tools")) {
    generated.lines[MemberPath("harnesses", tool.key())] =
        root.LineOf(MemberPath("tools", tool.key()));
  }
}

}  // namespace

absl::Status ExpandSimpleMode(const Document& root, std::vector<Document>& documents) {
  if (std::ranges::none_of(MapAt(root.json, ""),
                           [](const auto& member) { return IsOneOf(member.key(), kSimpleKeys); })) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(CheckChoice(root, "rollout", *RootRecord().Member("rollout")));
  RETURN_IF_ERROR(CheckChoice(root, "safety", *RootRecord().Member("safety")));
  RETURN_IF_ERROR(
      CheckChoice(root, "provider.name", *RootRecord().Member("provider")->Member("name")));
  ASSIGN_OR_RETURN(JsonObject gateway, SimpleGateway(root));
  JsonArray generated = SimpleRings(root.json);
  generated.push_back(std::move(gateway));
  generated.push_back(SimpleProfile(root.json));

  std::ptrdiff_t position = 0;
  for (JsonValue& json : generated) {
    json.get_object()["apiVersion"] = kApiVersion;
    const std::string kind = TextAt(json, "kind");
    const Field& record = *KindRecords().Member(kind);
    const auto own = std::ranges::find_if(documents, [&](const Document& other) {
      return other.name == TextAt(json, "name") && TextAt(other.json, "kind") == kind;
    });
    ASSIGN_OR_RETURN(Document document, DecodeJson(root.file, record, json));
    if (own == documents.end()) {
      PointToRoot(root, document);
    } else {
      MergeDocument(kind, own->json, document.json);
      // Decoding puts the fields back into the order on which the digest depends.
      ASSIGN_OR_RETURN(document, DecodeJson(own->file, record, document.json));
      document.file = own->file;
      document.lines = std::move(own->lines);
      documents.erase(own);
    }
    documents.insert(documents.begin() + position++, std::move(document));
  }
  return absl::OkStatus();
}

}  // namespace api::policy
