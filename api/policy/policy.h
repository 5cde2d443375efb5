// A loaded policy (docs/control-plane/policy.md). It is immutable, so it is thread-safe; nothing
// here blocks.

#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "api/identity/grant.h"
#include "api/policy/document.h"
#include "engine/base/clock.h"

namespace api::policy {

using NameIndex = std::map<std::string, std::size_t, std::less<>>;

struct Issue {
  bool is_error = true;  // Otherwise it is a warning.
  std::string path;      // For example `toggles[format-hook].expires`.
  std::string message;
  std::string file;
  int line = 0;

  std::string_view severity() const { return is_error ? "error" : "warning"; }
  // Whether a server refuses a policy that has this issue.
  bool Refuses() const;
  // Returns `file:line: severity: path: message`, with control characters escaped.
  std::string ToString() const;
};

inline constexpr const char* kRoleNames[] = {"viewer", "operator", "approver", "auditor", "admin"};

// A missing list sets no limit, and an empty one allows nothing.
using AllowedNames = std::optional<Names>;

struct RequiredClaim {
  std::string claim;
  Names values;
};

struct RoleHolders {
  NameSet groups;
  NameSet users;  // In the form of CanonicalUser.
};
using HoldersByRole = std::map<std::string, RoleHolders, std::less<>>;

struct Team {
  NameSet groups;
  Grant grant;
};

// Defaults are filled in.
struct Identity {
  std::string issuer;
  std::string client_id;
  std::string audience;
  std::string user_claim;
  std::string groups_claim;
  HoldersByRole roles;      // It includes `adminGroups` and `roleBindings`.
  std::vector<Team> teams;  // Faulty entries are left out.
  Names scopes;
  std::string ca_file;
  AllowedNames allowed_domains;
  std::optional<std::vector<RequiredClaim>> required_claims;  // An empty list admits nobody.
  Names required_acr;
  Names required_amr;
};

struct SelfService {
  bool enabled = false;
  Names launchers;
  Names requestable;
  JsonArray catalog;
  std::int64_t enrollment_ttl_seconds = 900;
};

struct WorkloadIssuer {
  std::string name;
  std::string url;
  std::string audience;  // If it is empty, that of Workloads applies.
  std::string tenant_claim;
  std::string ca_file;
  bool allows_reuse = false;
};

struct ClaimMatch {
  std::string claim;
  std::string pattern;
};

struct WorkloadRule {
  std::string name;
  std::string issuer;
  std::vector<ClaimMatch> matches;
  std::string subject;
  Names groups;
  std::optional<std::int64_t> max_ttl_seconds;
  std::string canonical_json;
};

struct Workloads {
  bool is_configured = false;
  std::string audience;
  std::vector<WorkloadIssuer> issuers;
  std::vector<WorkloadRule> rules;  // Those in force. A refused policy can stop some of them.
};

struct Agent {
  std::string name;
  AllowedNames harnesses, groups, models;
};

struct RemoteAgent {
  std::string name;
  std::string card_url;
  std::string digest;
  std::string public_key;
  AllowedNames skills, rings, units;
};

struct Agents {
  bool is_configured = false;
  std::int64_t max_depth = 2;
  std::optional<std::int64_t> max_ttl_seconds;
  AllowedNames allowed_models;
  std::vector<Agent> actors;
  std::vector<RemoteAgent> remote;
};

// A profile or a unit's overlay narrows Agents by these.
struct AgentLimits {
  std::optional<std::int64_t> max_depth;
  AllowedNames remote;
};

struct Ring : Document {
  std::int64_t order = 0;
  std::string profile;
  std::string release;
  double percent = 0;
  bool is_default = false;
  bool opt_in = false;
};

struct Variant {
  std::string name;
  double weight = 0;
  std::string profile;
  bool control = false;
};

struct Experiment : Document {
  std::string axis;
  std::string status;
  std::string salt;  // The name, if the document has no salt.
  Names rings;
  std::vector<Variant> variants;
};

struct ToggleRule {
  std::string name;
  NameSet rings;
  NameSet groups;
  NameSet users;
  std::optional<double> percent;
  bool turns_on = true;
};

struct Toggle : Document {
  bool is_on_by_default = false;
  std::vector<ToggleRule> rules;

  // `matched` is null if no rule matches.
  bool IsOn(const ToggleRule* matched) const {
    return matched == nullptr ? is_on_by_default : matched->turns_on;
  }
  // Returns the start of the day named by `expires`, if that is a date.
  std::optional<engine::Timestamp> LastDay() const;
  // Whether the day named by `expires` is over in UTC.
  bool IsStale(engine::Timestamp now) const;
};

struct Profile : Document {
  // The profile merged over its ancestors. A cycle or a missing parent is an error.
  absl::StatusOr<JsonValue> resolved;
  AgentLimits agents;  // Those of `resolved`.
};

struct Unit : Document {
  std::string parent;
  NameSet groups;
  NameSet users;
  AgentLimits agents;
};

struct Policy {
  std::string org;
  std::string digest;  // `sha256:<hex>`, as in the snapshot. Comments and layout do not change it.
  engine::Timestamp loaded_at;
  Document root;  // halos.yaml
  Identity identity;
  SelfService self_service;
  Workloads workloads;
  Agents agents;
  std::optional<Document> gateway;
  std::string gateway_url;              // The gateway's `baseURL`, or empty.
  std::vector<Profile> profiles;        // By name.
  std::vector<Ring> rings;              // By `order`, then in load order.
  std::vector<Experiment> experiments;  // These four are in load order.
  std::vector<Toggle> toggles;
  std::vector<Document> rollouts;
  std::vector<Unit> units;
  std::vector<Issue> issues;  // Those that do not depend on the date; see IssuesAt.
  NameSet groups;             // Those that any part names.

  // Positions in the lists above. The first of two equal names counts.
  struct Indexes {
    NameIndex profiles, rings, experiments, toggles, rollouts, units;
    NameIndex ring_of_user, ring_of_group;
  } index;

  // Each returns null for an unknown name.
  const Profile* FindProfile(std::string_view name) const;
  const Ring* FindRing(std::string_view name) const;
  const Experiment* FindExperiment(std::string_view name) const;
  const Toggle* FindToggle(std::string_view name) const;
  const Document* FindRollout(std::string_view name) const;
  const Unit* FindUnit(std::string_view name) const;

  // Returns `issues` and a warning for each toggle that is stale at `now`.
  std::vector<Issue> IssuesAt(engine::Timestamp now) const;
  // Returns the first issue for which a server refuses this policy, or null.
  const Issue* Refusal() const;
};

// Whether `name` matches ^[a-z0-9][a-z0-9._-]{0,62}$.
bool IsValidName(std::string_view name);

// Reads a step's `bake`: a duration such as `1h30m`, or whole days such as `14d`. Empty text is 0.
std::optional<engine::Duration> ParseBake(std::string_view text);

}  // namespace api::policy
