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

const policy::Agent kUnlistedAgent{};

policy::NameSet ListedNames(const policy::AllowedNames& list) {
  return list ? policy::NameSet(list->begin(), list->end()) : policy::NameSet();
}

bool ListsAnyOf(const policy::AllowedNames& list, const policy::Names& names) {
  const policy::NameSet listed = ListedNames(list);
  return std::ranges::any_of(names, [&](const std::string& name) { return listed.contains(name); });
}

bool SetsNoLimit(const policy::AllowedNames& list) {
  return (!list || list->empty()) && GUARD("agents.emptied", !list);
}

bool AdmitsAnyOf(const policy::AllowedNames& list, const policy::Names& names) {
  return SetsNoLimit(list) || ListsAnyOf(list, names);
}

}  // namespace

AgentRules::AgentRules(const policy::Policy& policy, const Credential& credential)
    : policy_(policy),
      credential_(credential),
      ring_(RingOf(policy, credential.subject, credential.groups)),
      unit_(UnitOf(policy, credential.subject, credential.groups)) {
  if (ring_ != nullptr) {
    const policy::Profile* profile = policy.FindProfile(ring_->profile);
    has_broken_profile_ = profile == nullptr || !profile->resolved.ok();
    if (!has_broken_profile_) {
      limits_.push_back(&profile->agents);
    }
  }
  if (unit_ != nullptr) {
    for (const policy::Unit* unit : UnitChain(policy, *unit_)) {
      units_.push_back(unit->name);
      limits_.push_back(&unit->agents);
    }
  }
}

std::int64_t AgentRules::MaxSeconds() const {
  return policy_.agents.max_ttl_seconds.value_or(kDefaultCredentialSeconds);
}

const policy::Agent& AgentRules::FindActor(const std::string& name) const {
  const auto actor = std::ranges::find(policy_.agents.actors, name, &policy::Agent::name);
  return actor == policy_.agents.actors.end() ? kUnlistedAgent : *actor;
}

std::string AgentRules::ActorFault(const AgentActor& actor) const {
  const policy::Agent& entry = FindActor(actor.name);
  const std::string agent = "agent " + policy::Quoted(actor.name);
  if (GUARD_AGAINST("agents.listed", &entry == &kUnlistedAgent)) {
    return "agents.actors does not list " + agent;
  }
  if (!GUARD("agents.harness", AdmitsAnyOf(entry.harnesses, {actor.harness}))) {
    return agent + " may not run in harness " + policy::Quoted(actor.harness);
  }
  if (!GUARD("agents.group", AdmitsAnyOf(entry.groups, credential_.groups))) {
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
  std::int64_t depth = policy_.agents.max_depth;
  for (const policy::AgentLimits* limit : limits_) {
    depth = std::min(depth, limit->max_depth.value_or(depth));
  }
  if (!GUARD("agents.depth", std::ssize(credential_.actors) <= depth)) {
    return absl::StrFormat("the chain has depth %d, but maxDepth is %d", credential_.actors.size(),
                           depth);
  }
  return "";
}

std::string AgentRules::RemoteFault(const policy::RemoteAgent& remote,
                                    const std::string& skill) const {
  const bool is_for_all = SetsNoLimit(remote.rings) && SetsNoLimit(remote.units);
  if (!GUARD("egress.cohort", is_for_all || ListsAnyOf(remote.rings, {ring()}) ||
                                  ListsAnyOf(remote.units, units_))) {
    return "the remote agent is not listed for the subject's ring or unit";
  }
  for (const policy::AgentLimits* limit : limits_) {
    if (!AdmitsAnyOf(limit->remote, {remote.name})) {
      return "the subject's profile or unit excludes the remote agent";
    }
  }
  if (!GUARD("egress.skill", AdmitsAnyOf(remote.skills, {skill}))) {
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
  const policy::AllowedNames& allowed = policy_.agents.allowed_models;
  const policy::Agent& actor = FindActor(credential_.actors.back().name);
  for (const auto& [list, name] :
       {std::pair(&allowed, "allowedModels"), {&actor.models, "models"}}) {
    if (*list == policy::Names() && !SetsNoLimit(*list)) {
      return absl::PermissionDeniedError(absl::StrFormat("the policy's list %s is empty", name));
    }
  }
  NameSet models;
  for (const NameSet& limit : {NameSet(credential_.models.begin(), credential_.models.end()),
                               ListedNames(allowed), ListedNames(actor.models)}) {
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
