#include "api/control/tokens/agent_rules.h"

#include <sstream>

#include <absl/strings/str_format.h>

#include "api/control/tokens/credential_groups.h"
#include "api/policy/assign.h"
#include "api/policy/merge.h"
#include "api/policy/messages.h"
#include "engine/base/guard.h"

namespace api {
namespace {

bool ListsAnyOf(const JsonValue& entry, const char* list, const policy::Names& names) {
  const policy::NameSet listed = policy::NameSetAt(entry, list);
  return std::ranges::any_of(names, [&](const std::string& name) { return listed.contains(name); });
}

// A missing list sets no limit, and an empty one allows nothing.
bool SetsNoLimit(const JsonValue& entry, const char* list) {
  return ListAt(entry, list).empty() && GUARD("agents.emptied", ValueAt(entry, list).is_null());
}

bool AdmitsAnyOf(const JsonValue& entry, const char* list, const policy::Names& names) {
  return SetsNoLimit(entry, list) || ListsAnyOf(entry, list, names);
}

std::int64_t PositiveOr(const JsonValue& entry, const char* name, std::int64_t fallback) {
  const double number = NumberAt(entry, name);
  return number > 0 ? static_cast<std::int64_t>(std::min(number, 1e9)) : fallback;
}

}  // namespace

AgentRules::AgentRules(const policy::Policy& policy, const Credential& credential)
    : policy_(policy),
      credential_(credential),
      agents_(ValueAt(policy.root.json, "agents")),
      ring_(RingOf(policy, credential.subject, credential.groups)),
      unit_(UnitOf(policy, credential.subject, credential.groups)) {
  if (ring_ != nullptr) {
    const policy::Profile* profile = policy.FindProfile(ring_->profile);
    has_broken_profile_ = profile == nullptr || !profile->resolved.ok();
    if (!has_broken_profile_) {
      limits_.push_back(ValueAt(*profile->resolved, "agents"));
    }
  }
  if (unit_ != nullptr) {
    for (const policy::Unit* unit : UnitChain(policy, *unit_)) {
      units_.push_back(unit->name);
      limits_.push_back(ValueAt(unit->json, "overlay.agents"));
    }
  }
}

std::int64_t AgentRules::MaxSeconds() const {
  return PositiveOr(agents_, "maxTTLSeconds", kDefaultCredentialSeconds);
}

// Returns null for an unknown name.
const JsonValue& AgentRules::FindActor(const std::string& name) const {
  static const JsonValue none;
  for (const JsonValue& actor : ListAt(agents_, "actors")) {
    if (TextAt(actor, "name") == name) {
      return actor;
    }
  }
  return none;
}

std::string AgentRules::ActorFault(const AgentActor& actor) const {
  const JsonValue& entry = FindActor(actor.name);
  const std::string agent = "agent " + policy::Quoted(actor.name);
  if (GUARD_AGAINST("agents.listed", entry.is_null())) {
    return "agents.actors does not list " + agent;
  }
  if (!GUARD("agents.harness", AdmitsAnyOf(entry, "harnesses", {actor.harness}))) {
    return agent + " may not run in harness " + policy::Quoted(actor.harness);
  }
  if (!GUARD("agents.group", AdmitsAnyOf(entry, "groups", credential_.groups))) {
    return "the subject is in none of the groups of " + agent;
  }
  if (!GUARD("agents.once",
             std::ranges::count(credential_.actors, actor.name, &AgentActor::name) == 1)) {
    return agent + " is in the chain twice";
  }
  return "";
}

std::string AgentRules::ChainFault() const {
  if (GUARD_AGAINST("credential.narrowed", MayLackNamedGroups(policy_, credential_))) {
    return "the credential may lack a group that the policy names; delegate from the session again";
  }
  for (const AgentActor& actor : credential_.actors) {
    if (std::string fault = ActorFault(actor); !fault.empty()) {
      return fault;
    }
  }
  if (has_broken_profile_) {
    return "the profile of the subject's ring cannot be resolved";
  }
  std::int64_t depth = PositiveOr(agents_, "maxDepth", 2);
  for (const JsonValue& limit : limits_) {
    depth = std::min(depth, PositiveOr(limit, "maxDepth", depth));
  }
  if (!GUARD("agents.depth", std::ssize(credential_.actors) <= depth)) {
    return absl::StrFormat("the chain has depth %d, but maxDepth is %d", credential_.actors.size(),
                           depth);
  }
  return "";
}

std::string AgentRules::RemoteFault(const JsonValue& remote, const std::string& skill) const {
  const bool is_for_all = SetsNoLimit(remote, "rings") && SetsNoLimit(remote, "units");
  if (!GUARD("egress.cohort", is_for_all || ListsAnyOf(remote, "rings", {ring()}) ||
                                  ListsAnyOf(remote, "units", units_))) {
    return "the remote agent is not listed for the subject's ring or unit";
  }
  for (const JsonValue& limit : limits_) {
    if (!AdmitsAnyOf(limit, "remote", {TextAt(remote, "name")})) {
      return "the subject's profile or unit excludes the remote agent";
    }
  }
  if (!GUARD("egress.skill", AdmitsAnyOf(remote, "skills", {skill}))) {
    return "the remote agent's skills do not include " + policy::Quoted(skill);
  }
  return "";
}

absl::StatusOr<policy::Names> AgentRules::ModelsFor(const std::string& scope) const {
  using policy::NameSet;
  NameSet wanted;
  NameSet groups;
  std::istringstream words(scope);
  for (std::string word; words >> word;) {
    if (!word.starts_with("model:") && !word.starts_with("group:")) {
      return absl::PermissionDeniedError("scope may hold only model:ALIAS and group:NAME");
    }
    (word.starts_with("model:") ? wanted : groups).insert(word.substr(word.find(':') + 1));
  }
  // Groups decide the ring and the budgets, so an agent could escape a limit by dropping one.
  const auto names_exactly = [&groups](const policy::Names& names) {
    return groups == NameSet(names.begin(), names.end());
  };
  if (!GUARD("scope.groups", groups.empty() || names_exactly(credential_.groups) ||
                                 names_exactly(NamedGroups(policy_, credential_.groups)))) {
    return absl::PermissionDeniedError("scope must name all groups of the subject, or none");
  }
  const JsonValue& actor = FindActor(credential_.actors.back().name);
  for (const auto& [entry, list] : {std::pair(&agents_, "allowedModels"), {&actor, "models"}}) {
    if (ListAt(*entry, list).empty() && !SetsNoLimit(*entry, list)) {
      return absl::PermissionDeniedError(absl::StrFormat("the policy's list %s is empty", list));
    }
  }
  NameSet models;
  for (const NameSet& limit :
       {NameSet(credential_.models.begin(), credential_.models.end()),
        policy::NameSetAt(agents_, "allowedModels"), policy::NameSetAt(actor, "models")}) {
    if (models.empty()) {
      models = limit;
    } else if (!limit.empty()) {
      std::erase_if(models, [&limit](const std::string& model) { return !limit.contains(model); });
      if (GUARD_AGAINST("scope.not-empty", models.empty())) {
        return absl::PermissionDeniedError("the parent, the policy and the actor share no model");
      }
    }
  }
  for (const std::string& model : wanted) {
    const bool exists = !policy_.gateway || MapAt(policy_.gateway->json, "models").contains(model);
    if (!GUARD("scope.models", models.empty() ? exists : models.contains(model))) {
      return absl::PermissionDeniedError("the agent may not use model " + policy::Quoted(model));
    }
  }
  const NameSet& granted = wanted.empty() ? models : wanted;
  return policy::Names(granted.begin(), granted.end());
}

}  // namespace api
