#include "api/policy/assign.h"

#include <algorithm>
#include <cmath>
#include <cstdint>

#include <absl/strings/str_format.h>

#include "api/identity/user_id.h"
#include "api/policy/merge.h"
#include "engine/base/sha256.h"

namespace api::policy {
namespace {

bool ListsAny(const NameSet& listed, Groups groups) {
  return std::ranges::any_of(groups,
                             [&](const std::string& group) { return listed.contains(group); });
}

constexpr char kBucketTooHigh[] = "the bucket is too high";

int BucketIn(const Toggle& toggle, std::string_view user) {
  return Bucket("halos/toggles/" + toggle.name, user);
}

// Returns the first condition of `rule` that does not hold, or an empty text.
std::string_view UnmetCondition(const ToggleRule& rule, std::string_view user, Groups groups,
                                std::string_view ring, int bucket) {
  if (!rule.rings.empty() && !rule.rings.contains(ring)) {
    return "the user's ring is not listed";
  }
  if (!rule.groups.empty() && !ListsAny(rule.groups, groups)) {
    return "none of the user's groups is listed";
  }
  if (!rule.users.empty() && !rule.users.contains(user)) {
    return "the user is not listed";
  }
  if (rule.percent && user.empty()) {
    return "a percentage needs a user id";
  }
  if (rule.percent && bucket >= BucketsOfPercent(*rule.percent)) {
    return kBucketTooHigh;
  }
  return "";
}

}  // namespace

int Bucket(std::string_view salt, std::string_view id) {
  engine::Sha256 sha;
  sha.Update(salt);
  sha.Update(std::string_view("\0", 1));
  sha.Update(id);
  std::uint64_t number = 0;
  for (const char byte : sha.Finish().substr(0, sizeof(number))) {
    number = number << 8 | static_cast<unsigned char>(byte);
  }
  return static_cast<int>(number % kBuckets);
}

int BucketsOfPercent(double percent) {
  return static_cast<int>(std::lround(std::clamp(percent / 100, 0.0, 1.0) * kBuckets));
}

const Ring* RingOf(const Policy& policy, std::string_view user, Groups groups) {
  const Policy::Indexes& index = policy.index;
  if (const auto named = index.ring_of_user.find(user); named != index.ring_of_user.end()) {
    return &policy.rings[named->second];
  }
  std::size_t first = policy.rings.size();
  for (const std::string& group : groups) {
    if (const auto named = index.ring_of_group.find(group); named != index.ring_of_group.end()) {
      first = std::min(first, named->second);
    }
  }
  if (first < policy.rings.size()) {
    return &policy.rings[first];
  }
  int bucket = Bucket("halos/rings", user);
  for (const Ring& ring : policy.rings) {
    bucket -= BucketsOfPercent(ring.percent);
    if (bucket < 0) {
      return &ring;
    }
  }
  const auto fallback = std::ranges::find_if(policy.rings, &Ring::is_default);
  return fallback == policy.rings.end() ? nullptr : &*fallback;
}

const Variant* VariantOf(const Experiment& experiment, std::string_view user,
                         std::string_view ring) {
  if (experiment.status != "running" || std::ranges::count(experiment.rings, ring) == 0) {
    return nullptr;
  }
  double total = 0;
  for (const Variant& variant : experiment.variants) {
    total += std::max(variant.weight, 0.0);
  }
  const double point = static_cast<double>(Bucket(experiment.salt, user)) / kBuckets * total;
  double sum = 0;
  for (const Variant& variant : experiment.variants) {
    sum += std::max(variant.weight, 0.0);
    if (sum > point) {
      return &variant;
    }
  }
  return nullptr;
}

const ToggleRule* MatchingRule(const Toggle& toggle, std::string_view user, Groups groups,
                               std::string_view ring) {
  const int bucket = BucketIn(toggle, user);
  const auto rule = std::ranges::find_if(toggle.rules, [&](const ToggleRule& each) {
    return UnmetCondition(each, user, groups, ring, bucket).empty();
  });
  return rule == toggle.rules.end() ? nullptr : &*rule;
}

ToggleDecision DecideToggle(const Toggle& toggle, std::string_view user, Groups groups,
                            std::string_view ring, bool killed) {
  ToggleDecision decision;
  const ToggleRule* matched = MatchingRule(toggle, user, groups, ring);
  decision.on = toggle.IsOn(matched);
  decision.why =
      absl::StrFormat("no rule matched, and the default is %s", decision.on ? "on" : "off");
  const int bucket = BucketIn(toggle, user);
  for (std::size_t i = 0; i < toggle.rules.size() && decision.rule < 0; ++i) {
    const ToggleRule& rule = toggle.rules[i];
    const std::string label = rule.name.empty() ? absl::StrFormat("#%d", i) : rule.name;
    std::string unmet(UnmetCondition(rule, user, groups, ring, bucket));
    if (unmet == kBucketTooHigh) {
      unmet = absl::StrFormat("bucket %d is not below %d", bucket, BucketsOfPercent(*rule.percent));
    }
    if (&rule != matched) {
      decision.trace.push_back(absl::StrFormat("rule %s did not match: %s", label, unmet));
      continue;
    }
    decision.rule = static_cast<int>(i);
    decision.why =
        absl::StrFormat("rule %s matched and turns it %s", label, decision.on ? "on" : "off");
    decision.trace.push_back(decision.why);
    if (rule.percent) {
      decision.trace.back() +=
          absl::StrFormat(": bucket %d is below %d", bucket, BucketsOfPercent(*rule.percent));
    }
  }
  if (killed) {
    decision.on = false;
    decision.killed = true;
    decision.why = "the toggle is killed";
    decision.trace.push_back(decision.why);
  }
  return decision;
}

const Unit* UnitOf(const Policy& policy, std::string_view user, Groups groups) {
  const auto selects = [&](const Unit* unit) {
    return unit->users.contains(user) || ListsAny(unit->groups, groups);
  };
  std::vector<const Unit*> deepest;
  // The index is sorted, so the smallest name wins among equal depths.
  for (const auto& [name, position] : policy.index.units) {
    if (const Unit& unit = policy.units[position]; selects(&unit)) {
      std::vector<const Unit*> chain = UnitChain(policy, unit);
      if (chain.size() > deepest.size() && std::ranges::all_of(chain, selects)) {
        deepest = std::move(chain);
      }
    }
  }
  return deepest.empty() ? nullptr : deepest.back();
}

Names RolesOf(const Policy& policy, std::string_view user, Groups groups) {
  const std::string id = CanonicalUser(user);
  Names roles;
  for (const char* role : kRoleNames) {
    const auto holders = policy.identity.roles.find(role);
    if (holders != policy.identity.roles.end() &&
        (holders->second.users.contains(id) || ListsAny(holders->second.groups, groups))) {
      roles.emplace_back(role);
    }
  }
  return roles;
}

std::vector<Grant> GrantsOf(const Policy& policy, std::string_view user, Groups groups) {
  std::vector<Grant> grants;
  for (std::string& role : RolesOf(policy, user, groups)) {
    grants.push_back({std::move(role)});
  }
  for (const Team& team : policy.identity.teams) {
    if (ListsAny(team.groups, groups) && std::ranges::count(grants, team.grant) == 0) {
      grants.push_back(team.grant);
    }
  }
  return grants;
}

}  // namespace api::policy
