#include "api/policy/assemble.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/policy/bounds.h"
#include "api/policy/fields.h"
#include "api/policy/findings.h"
#include "api/policy/merge.h"
#include "api/policy/messages.h"
#include "api/policy/snapshot.h"
#include "api/policy/teams.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::policy {
namespace {

// Going by the key also finds the groups of sections that Halo only carries.
void CollectGroups(const JsonValue& value, bool holds_groups, NameSet& groups) {
  if (holds_groups && value.is_string()) {
    groups.emplace(ViewOf(value));
  }
  for (const JsonValue& element : ListAt(value, "")) {
    CollectGroups(element, holds_groups, groups);
  }
  for (const auto& member : MapAt(value, "")) {
    const std::string_view key = member.key();
    CollectGroups(member.value(),
                  holds_groups || key.ends_with("Groups") || IsOneOf(key, "group, groups, roles"),
                  groups);
  }
}

AllowedNames AllowedNamesAt(const JsonValue& value, std::string_view path) {
  return ValueAt(value, path).is_null() ? AllowedNames() : NamesAt(value, path);
}

// The cap, about 30 years in seconds, keeps arithmetic on times from overflowing.
std::optional<std::int64_t> PositiveAt(const JsonValue& value, std::string_view path) {
  const double number = std::min(NumberAt(value, path), 1e9);
  return number > 0 ? std::optional(static_cast<std::int64_t>(number)) : std::nullopt;
}

void ReadIdentity(const JsonValue& json, Identity& identity) {
  identity.issuer = TextAt(json, "issuer");
  identity.client_id = TextAt(json, "clientID");
  identity.audience = TextOr(json, "audience", identity.client_id);
  identity.user_claim = TextOr(json, "userClaim", "email");
  identity.groups_claim = TextOr(json, "groupsClaim", "groups");
  identity.scopes = NamesAt(json, "scopes");
  identity.ca_file = TextAt(json, "caFile");
  identity.allowed_domains = AllowedNamesAt(json, "allowedDomains");
  if (const JsonValue* claims = MapAt(json, "").if_contains("requiredClaims")) {
    auto& required = identity.required_claims.emplace();
    for (const auto& [claim, values] : MapAt(*claims, "")) {
      required.push_back({std::string(claim), NamesAt(values, "")});
    }
  }
  identity.required_acr = NamesAt(json, "requireAcr");
  identity.required_amr = NamesAt(json, "requireAmr");
}

void ReadSelfService(const JsonValue& json, SelfService& service) {
  service.enabled = FlagAt(json, "enabled");
  service.launchers = NamesAt(json, "launchers");
  service.requestable = NamesAt(json, "requestable");
  service.catalog = ListAt(json, "catalog");
  service.enrollment_ttl_seconds =
      PositiveAt(json, "enrollmentTTLSeconds").value_or(service.enrollment_ttl_seconds);
}

void ReadWorkloads(const JsonValue& json, Workloads& workloads) {
  workloads.is_configured = !json.is_null();
  workloads.audience = TextAt(json, "audience");
  for (const JsonValue& issuer : ListAt(json, "issuers")) {
    workloads.issuers.push_back({TextAt(issuer, "name"), TextAt(issuer, "url"),
                                 TextAt(issuer, "audience"), TextAt(issuer, "tenantClaim"),
                                 TextAt(issuer, "caFile"), FlagAt(issuer, "allowReuse")});
  }
  for (const JsonValue& rule : ListAt(json, "rules")) {
    std::vector<ClaimMatch> matches;
    for (const auto& [claim, pattern] : MapAt(rule, "match")) {
      matches.push_back({std::string(claim), TextAt(pattern, "")});
    }
    workloads.rules.push_back({TextAt(rule, "name"), TextAt(rule, "issuer"), std::move(matches),
                               TextAt(rule, "subject"), NamesAt(rule, "groups"),
                               PositiveAt(rule, "maxTTLSeconds"), CanonicalJson(rule)});
  }
}

void ReadAgents(const JsonValue& json, Agents& agents) {
  agents.is_configured = !json.is_null();
  agents.max_depth = PositiveAt(json, "maxDepth").value_or(agents.max_depth);
  agents.max_ttl_seconds = PositiveAt(json, "maxTTLSeconds");
  agents.allowed_models = AllowedNamesAt(json, "allowedModels");
  for (const JsonValue& actor : ListAt(json, "actors")) {
    agents.actors.push_back({TextAt(actor, "name"), AllowedNamesAt(actor, "harnesses"),
                             AllowedNamesAt(actor, "groups"), AllowedNamesAt(actor, "models")});
  }
  for (const JsonValue& remote : ListAt(json, "remote")) {
    agents.remote.push_back({TextAt(remote, "name"), TextAt(remote, "cardURL"),
                             TextAt(remote, "digest"), TextAt(remote, "publicKey"),
                             AllowedNamesAt(remote, "skills"), AllowedNamesAt(remote, "rings"),
                             AllowedNamesAt(remote, "units")});
  }
}

AgentLimits ReadAgentLimits(const JsonValue& profile) {
  return {PositiveAt(profile, "agents.maxDepth"), AllowedNamesAt(profile, "agents.remote")};
}

template <class Kind>
Kind& AppendDocument(Document& document, std::vector<Kind>& list, NameIndex& index) {
  index.emplace(document.name, list.size());
  static_cast<Document&>(list.emplace_back()) = std::move(document);
  return list.back();
}

void AddRing(Document& document, Policy& policy) {
  const std::size_t position = policy.rings.size();
  Ring& ring = AppendDocument(document, policy.rings, policy.index.rings);
  ring.order = ValueAt(ring.json, "order").get_int64();
  ring.profile = TextAt(ring.json, "profile");
  ring.release = TextAt(ring.json, "release");
  // A faulty percentage takes nobody. The document keeps it, so the API shows what was written.
  const double percent = NumberAt(ring.json, "membership.percent");
  ring.percent = GUARD("ring.percent", percent >= 0 && percent <= 100) ? percent : 0;
  ring.is_default = FlagAt(ring.json, "membership.default");
  ring.opt_in = FlagAt(ring.json, "membership.optIn");
  for (const std::string& user : NamesAt(ring.json, "membership.users")) {
    policy.index.ring_of_user.emplace(user, position);
  }
  for (const std::string& group : NamesAt(ring.json, "membership.groups")) {
    policy.index.ring_of_group.emplace(group, position);
  }
}

void AddExperiment(Document& document, Policy& policy) {
  Experiment& experiment = AppendDocument(document, policy.experiments, policy.index.experiments);
  experiment.axis = TextAt(experiment.json, "axis");
  experiment.status = TextAt(experiment.json, "status");
  experiment.salt = TextOr(experiment.json, "salt", experiment.name);
  experiment.rings = NamesAt(experiment.json, "rings");
  for (const JsonValue& variant : ListAt(experiment.json, "variants")) {
    experiment.variants.push_back({TextAt(variant, "name"), NumberAt(variant, "weight"),
                                   TextAt(variant, "profile"), FlagAt(variant, "control")});
  }
}

void AddToggle(Document& document, Policy& policy) {
  Toggle& toggle = AppendDocument(document, policy.toggles, policy.index.toggles);
  toggle.is_on_by_default = FlagAt(toggle.json, "default");
  for (const JsonValue& rule : ListAt(toggle.json, "rules")) {
    toggle.rules.push_back({TextAt(rule, "name"), NameSetAt(rule, "rings"),
                            NameSetAt(rule, "groups"), NameSetAt(rule, "users"), std::nullopt,
                            TextAt(rule, "effect") != "off"});
    if (ValueAt(rule, "percent").is_number()) {
      toggle.rules.back().percent = NumberAt(rule, "percent");
    }
  }
}

void AddUnit(Document& document, Policy& policy) {
  Unit& unit = AppendDocument(document, policy.units, policy.index.units);
  unit.parent = TextAt(unit.json, "parent");
  unit.groups = NameSetAt(unit.json, "members.groups");
  unit.users = NameSetAt(unit.json, "members.users");
  unit.agents = ReadAgentLimits(ValueAt(unit.json, "overlay"));
}

absl::Status RefuseDuplicates(const std::vector<Document>& documents) {
  std::map<std::string, const Document*> seen;
  for (const Document& document : documents) {
    const std::string kind = TextAt(document.json, "kind");
    const Document*& first = seen[kind == "Gateway" ? kind : MemberPath(kind, document.name)];
    if (first != nullptr && IsOneOf(kind, "Gateway, Profile, Toggle, Unit")) {
      return ErrorAt(
          document.file, document.LineOf("name"),
          absl::StrFormat("duplicate %s %s; %s:%d already defines %s", kind, Quoted(document.name),
                          first->file, first->LineOf("name"), Quoted(first->name)));
    }
    first = &document;
  }
  return absl::OkStatus();
}

// Returns the profile's number of ancestors.
absl::StatusOr<std::size_t> CountAncestors(const Policy& policy, const Profile& profile) {
  const Profile* child = &profile;
  for (std::size_t count = 0; count < kMaxChainLength; ++count) {
    const std::string parent = TextAt(child->json, "extends");
    if (parent.empty()) {
      return count;
    }
    if (policy.FindProfile(parent) == nullptr) {
      return absl::InvalidArgumentError(absl::StrFormat("profile %s extends unknown profile %s",
                                                        Quoted(child->name), Quoted(parent)));
    }
    child = policy.FindProfile(parent);
  }
  return absl::InvalidArgumentError(
      absl::StrFormat("profile %s extends a cycle or a chain of more than %d profiles",
                      Quoted(profile.name), kMaxChainLength));
}

absl::Status ResolveProfiles(Policy& policy) {
  std::multimap<std::size_t, Profile*> parents_first;
  for (Profile& profile : policy.profiles) {
    if (const auto ancestors = CountAncestors(policy, profile); ancestors.ok()) {
      parents_first.emplace(*ancestors, &profile);
    } else {
      profile.resolved = ancestors.status();
    }
  }
  std::size_t bytes = 0;
  for (const auto& [ancestors, profile] : parents_first) {
    JsonValue merged;
    if (ancestors > 0) {
      merged = *policy.FindProfile(TextAt(profile->json, "extends"))->resolved;
    }
    MergeProfile(profile->json, merged);
    merged.get_object().stable_erase("extends");
    bytes += CanonicalJson(merged).size();
    if (bytes > kMaxMergedBytes) {
      return ErrorAt(
          profile->file, profile->LineOf("extends"),
          absl::StrFormat("the merged profiles exceed %d MiB", kMaxMergedBytes / kMebibyte));
    }
    profile->agents = ReadAgentLimits(merged);
    profile->resolved = std::move(merged);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status Assemble(Document root, std::vector<Document> documents, Policy& policy) {
  RETURN_IF_ERROR(RefuseDuplicates(documents));
  policy.org = TextAt(root.json, "org");
  ReadIdentity(ValueAt(root.json, "identity"), policy.identity);
  policy.identity.roles = ReadRoles(root);
  policy.identity.teams = ReadTeams(root);
  ReadSelfService(ValueAt(root.json, "selfService"), policy.self_service);
  ReadWorkloads(ValueAt(root.json, "workloads"), policy.workloads);
  ReadAgents(ValueAt(root.json, "agents"), policy.agents);
  policy.root = std::move(root);
  std::map<std::string, Document*> profiles;
  std::multimap<std::int64_t, Document*> rings;
  for (Document& document : documents) {
    const std::string kind = TextAt(document.json, "kind");
    if (kind == "Profile") {
      profiles[document.name] = &document;
    } else if (kind == "Ring") {
      rings.emplace(ValueAt(document.json, "order").get_int64(), &document);
    } else if (kind == "Experiment") {
      AddExperiment(document, policy);
    } else if (kind == "Toggle") {
      AddToggle(document, policy);
    } else if (kind == "Unit") {
      AddUnit(document, policy);
    } else if (kind == "Rollout") {
      AppendDocument(document, policy.rollouts, policy.index.rollouts);
    } else {
      policy.gateway_url = TextAt(document.json, "baseURL");
      policy.gateway = std::move(document);
    }
  }
  for (const auto& [name, profile] : profiles) {
    AppendDocument(*profile, policy.profiles, policy.index.profiles);
  }
  for (const auto& [order, ring] : rings) {
    AddRing(*ring, policy);
  }
  CollectGroups(policy.root.json, /*holds_groups=*/false, policy.groups);
  for (const Document* document : DocumentsOf(policy)) {
    CollectGroups(document->json, /*holds_groups=*/false, policy.groups);
  }
  policy.digest = SnapshotDigest(policy);
  return ResolveProfiles(policy);
}

}  // namespace api::policy
