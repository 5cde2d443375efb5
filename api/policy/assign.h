// Assigns users to rings, variants, toggles and units. Gateways and devices compute the same
// hashes, so user ids are taken exactly as given. Thread-safe; never blocks.

#pragma once

#include <span>
#include <string>
#include <string_view>

#include "api/policy/policy.h"

namespace api::policy {

using Groups = std::span<const std::string>;

inline constexpr int kBuckets = 10'000;

// Returns the first 8 bytes of SHA-256(salt, 0x00, id), read big-endian, modulo kBuckets.
int Bucket(std::string_view salt, std::string_view id);
// Returns how many buckets `percent` covers, rounded half up: 0.57 covers 57.
int BucketsOfPercent(double percent);

// Returns null if no ring takes the user.
const Ring* RingOf(const Policy& policy, std::string_view user, Groups groups);

// Returns null unless the experiment is running and lists `ring`.
const Variant* VariantOf(const Experiment& experiment, std::string_view user,
                         std::string_view ring);

// Returns the first rule whose conditions the user meets, or null.
const ToggleRule* MatchingRule(const Toggle& toggle, std::string_view user, Groups groups,
                               std::string_view ring);

struct ToggleDecision {
  bool on = false;
  int rule = -1;  // The index of the rule that decided, or -1.
  bool killed = false;
  std::string why;
  Names trace;  // One line for each rule that was tried.
};

// Decides by the rule of MatchingRule, and explains that.
ToggleDecision DecideToggle(const Toggle& toggle, std::string_view user, Groups groups,
                            std::string_view ring, bool killed);

// Returns the deepest unit that takes the user together with all its ancestors, or null.
const Unit* UnitOf(const Policy& policy, std::string_view user, Groups groups);

// Returns a person's roles, in the order viewer, operator, approver, auditor, admin.
Names RolesOf(const Policy& policy, std::string_view user, Groups groups);
// Returns those roles as grants, and then the grants of `identity.teams`.
std::vector<Grant> GrantsOf(const Policy& policy, std::string_view user, Groups groups);

}  // namespace api::policy
