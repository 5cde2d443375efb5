#include "api/policy/snapshot.h"

#include <utility>

#include <absl/strings/str_format.h>

#include "api/common/terminal_text.h"
#include "api/policy/assemble.h"
#include "api/policy/decode.h"
#include "api/policy/messages.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"

namespace api::policy {
namespace {

constexpr char kSnapshotVersion[] = "halos.dev/snapshot/v1";

// The name of a member of `org`, and its key in halos.yaml.
using RootMember = std::pair<const char*, const char*>;
constexpr RootMember kRootMembers[] = {{"Name", "org"},
                                       {"Identity", "identity"},
                                       {"SelfService", "selfService"},
                                       {"Delegation", "delegation"},
                                       {"Workloads", "workloads"},
                                       {"Agents", "agents"},
                                       {"VendorAdmin", "vendorAdmin"},
                                       {"CloudAgents", "cloudAgents"},
                                       {"SupplyChain", "supplyChain"},
                                       {"MCP", "mcp"},
                                       {"Governance", "governance"}};
constexpr std::size_t kMembersBeforeDocuments = 3;

// Unlike JsonWriter::Value, this keeps the order of members.
void WriteInOrder(const JsonValue& value, JsonWriter& json) {
  if (value.is_object()) {
    json.BeginObject();
    for (const auto& member : value.get_object()) {
      WriteInOrder(member.value(), json.Key(member.key()));
    }
    json.EndObject();
  } else if (value.is_array()) {
    json.BeginArray();
    for (const JsonValue& element : value.get_array()) {
      WriteInOrder(element, json);
    }
    json.EndArray();
  } else {
    json.Value(value);
  }
}

template <class Kind>
void WriteDocuments(std::string_view key, const std::vector<Kind>& documents, JsonWriter& json) {
  if (documents.empty() && !IsOneOf(key, "Rings, Experiments")) {
    return;
  }
  json.Key(key).BeginArray();
  for (const Document& document : documents) {
    WriteInOrder(document.json, json);
  }
  json.EndArray();
}

void WriteRootMembers(const Policy& policy, std::span<const RootMember> members, JsonWriter& json) {
  for (const auto& [name, key] : members) {
    if (const JsonValue& value = ValueAt(policy.root.json, key); !value.is_null()) {
      WriteInOrder(value, json.Key(name));
    }
  }
}

// A gateway would put everybody into a ring of over 100 percent, which takes nobody here.
std::vector<Ring> WithoutFaultyPercent(std::vector<Ring> rings) {
  for (Ring& ring : rings) {
    if (ring.percent == 0) {
      ring.json.at("membership").get_object().stable_erase("percent");
    }
  }
  return rings;
}

std::string OrgText(const Policy& policy, const JsonValue& gateway) {
  std::string text;
  JsonWriter json(text);
  json.BeginObject();
  WriteRootMembers(policy, std::span(kRootMembers).first(kMembersBeforeDocuments), json);
  WriteInOrder(gateway, json.Key("Gateway"));
  json.Key("Profiles").BeginObject();
  for (const Profile& profile : policy.profiles) {
    WriteInOrder(profile.json, json.Key(profile.name));
  }
  json.EndObject();
  WriteDocuments("Rings", WithoutFaultyPercent(policy.rings), json);
  WriteDocuments("Experiments", policy.experiments, json);
  WriteDocuments("Toggles", policy.toggles, json);
  WriteDocuments("Rollouts", policy.rollouts, json);
  WriteDocuments("Units", policy.units, json);
  WriteRootMembers(policy, std::span(kRootMembers).subspan(kMembersBeforeDocuments), json);
  json.EndObject();
  return text;
}

std::string DigestOfOrg(std::string_view org) {
  return "sha256:" + engine::ToHex(engine::Sha256Of(org));
}

// Returns the member `org` of a valid JSON object without white space. The digest covers the
// escapes and numbers as their writer spelled them, so it cannot be computed from parsed values.
std::string CompactOrg(std::string_view envelope) {
  constexpr std::string_view kKey = R"("org":)";
  std::string member;
  int depth = 0;
  bool in_string = false;
  bool is_escaped = false;
  for (const char c : envelope.substr(envelope.find('{') + 1)) {
    if (in_string) {
      in_string = is_escaped || c != '"';
      is_escaped = !is_escaped && c == '\\';
      member += c;
    } else if (depth == 0 && (c == ',' || c == '}')) {
      if (member.starts_with(kKey)) {
        return member.substr(kKey.size());
      }
      member.clear();
    } else if (c > ' ') {
      in_string = c == '"';
      depth += static_cast<int>(c == '{' || c == '[') - static_cast<int>(c == '}' || c == ']');
      member += c;
    }
  }
  return "";
}

absl::Status BadSnapshot(std::string_view message) {
  return ErrorAt("snapshot", 0, message);
}

absl::Status ReadEntries(const JsonValue& org, const Field& kind,
                         std::vector<Document>& documents) {
  const bool is_single = kind.name == "Gateway";
  const std::string key = std::string(kind.name) + (is_single ? "" : "s");
  const JsonValue& value = ValueAt(org, key);
  JsonArray entries;
  if (is_single && value.is_object()) {
    entries.push_back(value);
  } else if (kind.name == "Profile" && value.is_object()) {
    for (const auto& member : value.get_object()) {
      if (JsonObject* profile = entries.emplace_back(member.value()).if_object()) {
        (*profile)["name"] = member.key();
      }
    }
  } else if (!is_single && value.is_array()) {
    entries = value.get_array();
  } else if (!value.is_null()) {
    return BadSnapshot(key + " has the wrong type");
  }
  for (JsonValue& entry : entries) {
    if (!entry.is_object()) {
      return BadSnapshot(key + " has an entry that is null or not an object");
    }
    entry.get_object()["kind"] = kind.name;
    ASSIGN_OR_RETURN(documents.emplace_back(), DecodeJson("snapshot: " + key, kind, entry));
  }
  return absl::OkStatus();
}

}  // namespace

std::string SnapshotDigest(const Policy& policy) {
  // The same files keep their digest across releases, or an upgrade would be audited as a change.
  JsonValue gateway = policy.gateway ? policy.gateway->json : JsonValue();
  for (std::size_t i = 0; policy.gateway && i < ListAt(gateway, "budgets").size(); ++i) {
    if (policy.gateway->filled_in.contains(ElementPath("budgets", i) + ".action")) {
      gateway.at("budgets").at(i).get_object().stable_erase("action");
    }
  }
  return DigestOfOrg(OrgText(policy, gateway));
}

std::string WriteSnapshot(const Policy& policy) {
  const std::string org =
      PrintableJson(OrgText(policy, policy.gateway ? policy.gateway->json : JsonValue()));
  return absl::StrFormat(R"({"version":"%s","digest":"%s","org":%s})", kSnapshotVersion,
                         DigestOfOrg(org), org);
}

absl::StatusOr<std::shared_ptr<const Policy>> ReadSnapshot(std::string_view text) {
  const JsonParse parsed = ParseJson(text, JsonNumbers::kNearest, /*allow_nul=*/true);
  if (!parsed.ok()) {
    return BadSnapshot(parsed.error.message);
  }
  const JsonValue* org = &*parsed.value;
  const std::string digest = TextAt(*org, "digest");
  if (const std::string version = TextAt(*org, "version"); !version.empty() || !digest.empty()) {
    if (version != kSnapshotVersion) {
      return BadSnapshot("unknown version " + Quoted(version));
    }
    if (!GUARD("policy.snapshot_digest", digest == DigestOfOrg(CompactOrg(text)))) {
      return BadSnapshot("the digest does not match the content");
    }
    org = &ValueAt(*org, "org");
  }
  std::vector<Document> documents;
  for (const Field& kind : KindRecords().members()) {
    RETURN_IF_ERROR(ReadEntries(*org, kind, documents));
  }
  if (TextAt(*org, "Name").empty()) {
    return BadSnapshot("the org must be an object with a Name");
  }
  JsonObject members;
  for (const auto& [name, key] : kRootMembers) {
    members[key] = ValueAt(*org, name);
  }
  ASSIGN_OR_RETURN(Document root, DecodeJson("snapshot", RootRecord(), members));
  auto policy = std::make_shared<Policy>();
  RETURN_IF_ERROR(Assemble(std::move(root), std::move(documents), *policy));
  if (!digest.empty()) {
    policy->digest = digest;
  }
  return policy;
}

}  // namespace api::policy
