// Counts the approvals of one change against the rules that cover it. Never blocks.

#pragma once

#include "api/dispatch/commit.h"
#include "api/policy/governance.h"

namespace api::governance {

struct Approval {
  std::string by;
  policy::NameSet groups;  // The approver held these groups of the rules at the time.
  engine::Timestamp at;
  std::string ticket;
  std::string key;  // It names what was approved.
};

// Reads the member `approvals`.
std::vector<Approval> ApprovalsIn(const JsonValue& holder);
// Returns a list of the schema `Approval`.
JsonArray ApprovalsJson(const std::vector<Approval>& approvals);

// Returns why the text cannot be a ticket under any rule, or the empty text. An empty ticket
// passes.
std::string FaultOfTicket(const std::string& ticket);

struct Quorum {
  bool is_met = true;
  std::string summary;  // It says for each rule who counts and what is missing.
  JsonObject json;      // It has the schema `Quorum`.
};

struct Ballot {
  // Takes the rules that cover `target`.
  static Ballot For(const policy::Governance& section, const policy::ChangeTarget& target);

  // Returns the rule's demand that `offered` does not meet, or the empty text.
  std::string RefuseTicket(const std::string& offered) const;
  // Returns a 403 with the audit entry `action` if the caller is in no group of any rule.
  std::optional<StepDecision> RefuseApprover(const Call& call, const std::string& action,
                                             const std::string& target) const;
  // Adds or replaces the caller's approval, and drops those of other keys. Returns false if that
  // would tell nothing new.
  bool Add(const Caller& caller, const std::string& offered_ticket, engine::Timestamp now);
  // Returns the groups of the last approval, for the audit.
  std::string LastGroups() const;
  // It is met if there is no rule.
  Quorum Count() const;

  std::vector<policy::ApprovalRule> rules;
  std::string key = {};        // Only approvals with this key count.
  std::string requester = {};  // This person's approval does not count.
  std::string ticket = {};     // If it is empty, the approvals may name one.
  std::vector<Approval> approvals = {};
};

}  // namespace api::governance
