#include "api/control/governance/quorum.h"

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/common/quoting.h"
#include "api/http/problem.h"
#include "api/identity/user_id.h"
#include "engine/base/guard.h"

namespace api::governance {
namespace {

policy::NameSet ApproverGroupsOf(const std::vector<policy::ApprovalRule>& rules,
                                 const Caller& caller) {
  policy::NameSet held;
  for (const policy::ApprovalRule& rule : rules) {
    std::ranges::copy_if(caller.groups, std::inserter(held, held.end()),
                         [&rule](const std::string& group) { return rule.groups.contains(group); });
  }
  return held;
}

// Lets each approver stand for a group of her own. An earlier approver moves to another of her
// groups if that makes room, so the count does not depend on the order of the approvals.
struct GroupSeats {
  bool Seat(const Approval& approval, policy::NameSet& tried) {
    for (const std::string& group : approval.groups) {
      if (rule.groups.contains(group) && tried.insert(group).second &&
          (!holders.contains(group) || Seat(*holders[group], tried))) {
        holders[group] = &approval;
        return true;
      }
    }
    return false;
  }

  const policy::ApprovalRule& rule;
  std::map<std::string, const Approval*> holders = {};
};

policy::NameSet ApproversUnder(const policy::ApprovalRule& rule,
                               const std::vector<Approval>& approvals) {
  policy::NameSet approvers;
  GroupSeats seats{rule};
  for (const Approval& approval : approvals) {
    if (GUARD("quorum.distinct-groups", !rule.needs_distinct_groups)) {
      seats.holders.clear();
    }
    if (policy::NameSet tried; seats.Seat(approval, tried)) {
      approvers.insert(approval.by);
    }
  }
  return approvers;
}

// Returns the approvals that may count, and adds the others to `ignored` with the reason.
std::vector<Approval> ValidApprovals(const Ballot& ballot, JsonArray& ignored) {
  std::vector<Approval> valid;
  policy::NameSet people;
  for (const Approval& approval : ballot.approvals) {
    const std::string person = CanonicalUser(approval.by);
    if (!GUARD("quorum.same-change", approval.key == ballot.key)) {
      ignored.emplace_back(approval.by + ": the change was edited after this approval");
    } else if (!GUARD("quorum.not-requester", person != CanonicalUser(ballot.requester))) {
      ignored.emplace_back(approval.by + ": this person asks for the change");
    } else if (people.insert(person).second) {
      valid.push_back(approval);
    } else {
      ignored.emplace_back(approval.by + ": this person has approved before");
    }
  }
  return valid;
}

void CountUnderRule(const policy::ApprovalRule& rule, const std::vector<Approval>& approvals,
                    const std::string& ticket, Quorum& quorum) {
  const policy::NameSet approvers = ApproversUnder(rule, approvals);
  const bool has_ticket = GUARD("quorum.ticket", rule.accepts_ticket(ticket));
  const bool is_met = !rule.is_faulty && has_ticket && std::ssize(approvers) >= rule.quorum;
  quorum.is_met = quorum.is_met && is_met;
  JsonObject result{{"rule", rule.name},
                    {"need", rule.quorum},
                    {"have", approvers.size()},
                    {"groups", JsonArray(rule.groups.begin(), rule.groups.end())},
                    {"distinctGroups", rule.needs_distinct_groups},
                    {"approvers", JsonArray(approvers.begin(), approvers.end())},
                    {"ticketOK", has_ticket},
                    {"met", is_met}};
  if (!rule.ticket_pattern.empty()) {
    result["ticket"] = rule.ticket_pattern;
  }
  quorum.json["rules"].as_array().push_back(std::move(result));
  std::string& text = quorum.summary.append(quorum.summary.empty() ? "rule " : "; rule ");
  if (rule.is_faulty) {
    text += rule.name + " has an error in the policy and cannot be met";
    return;
  }
  absl::StrAppendFormat(&text, "%s has %d of %d approvals from %s%s", rule.name, approvers.size(),
                        rule.quorum, rule.needs_distinct_groups ? "different groups among " : "",
                        JoinTexts(rule.groups, ", "));
  text += approvers.empty() ? "" : " (" + JoinTexts(approvers, ", ") + ")";
  text += has_ticket ? "" : " and needs a ticket that matches " + rule.ticket_pattern;
}

}  // namespace

std::vector<Approval> ApprovalsIn(const JsonValue& holder) {
  std::vector<Approval> approvals;
  for (const JsonValue& one : ListAt(holder, "approvals")) {
    approvals.push_back({TextAt(one, "by"), policy::NameSetAt(one, "groups"),
                         engine::ParseTimestamp(TextAt(one, "at")).value_or(engine::Timestamp()),
                         TextAt(one, "ticket"), TextAt(one, "key")});
  }
  return approvals;
}

JsonArray ApprovalsJson(const std::vector<Approval>& approvals) {
  JsonArray list;
  for (const Approval& approval : approvals) {
    JsonObject one{{"by", approval.by},
                   {"groups", JsonArray(approval.groups.begin(), approval.groups.end())},
                   {"at", engine::FormatTimestamp(approval.at)}};
    if (!approval.ticket.empty()) {
      one["ticket"] = approval.ticket;
    }
    if (!approval.key.empty()) {
      one["key"] = approval.key;
    }
    list.push_back(std::move(one));
  }
  return list;
}

std::string FaultOfTicket(const std::string& ticket) {
  static const RE2 form("[[:alnum:]._:/#-]{0,64}");
  return RE2::FullMatch(ticket, form)
             ? ""
             : "a ticket has at most 64 letters, digits or characters of ._:/#-";
}

Ballot Ballot::For(const policy::Governance& section, const policy::ChangeTarget& target) {
  Ballot ballot;
  std::ranges::copy_if(section.rules, std::back_inserter(ballot.rules),
                       [&target](const policy::ApprovalRule& rule) { return rule.Covers(target); });
  return ballot;
}

std::string Ballot::RefuseTicket(const std::string& offered) const {
  for (const policy::ApprovalRule& rule : rules) {
    if (!rule.is_faulty && !rule.accepts_ticket(offered)) {
      return "the approval rule " + rule.name + " needs a ticket that matches " +
             rule.ticket_pattern;
    }
  }
  return "";
}

std::optional<StepDecision> Ballot::RefuseApprover(const Call& call, const std::string& action,
                                                   const std::string& target) const {
  if (GUARD("quorum.approver", rules.empty() || !ApproverGroupsOf(rules, call.caller).empty())) {
    return std::nullopt;
  }
  const std::string why = "you are in none of the groups that may approve: " + Count().summary;
  return StepDecision{ControlError(403, why),
                      {.records = {},
                       .audit = AuditDraftOf(call, action, target, {{"why", why}}),
                       .handling = {.audits_alone = true}}};
}

bool Ballot::Add(const Caller& caller, const std::string& offered_ticket, engine::Timestamp now) {
  Approval fresh{caller.actor, ApproverGroupsOf(rules, caller), now, offered_ticket, key};
  std::erase_if(approvals, [this](const Approval& approval) { return approval.key != key; });
  const auto earlier = std::ranges::find_if(approvals, [&caller](const Approval& approval) {
    return GUARD_AGAINST("quorum.once", CanonicalUser(approval.by) == CanonicalUser(caller.actor));
  });
  if (earlier != approvals.end()) {
    fresh.ticket = fresh.ticket.empty() ? earlier->ticket : fresh.ticket;
    if (fresh.groups == earlier->groups && fresh.ticket == earlier->ticket) {
      return false;
    }
    approvals.erase(earlier);
  }
  approvals.push_back(std::move(fresh));
  return true;
}

std::string Ballot::LastGroups() const {
  return JoinTexts(approvals.back().groups, ",");
}

Quorum Ballot::Count() const {
  Quorum quorum;
  JsonArray ignored;
  const std::vector<Approval> valid = ValidApprovals(*this, ignored);
  std::string named = ticket;
  for (const Approval& approval : valid) {
    if (ticket.empty() && !approval.ticket.empty() &&
        (named.empty() || !RefuseTicket(named).empty())) {
      named = approval.ticket;
    }
  }
  quorum.json["rules"].emplace_array();
  for (const policy::ApprovalRule& rule : rules) {
    CountUnderRule(rule, valid, named, quorum);
  }
  if (!named.empty()) {
    quorum.json["ticket"] = named;
    quorum.summary += "; ticket " + named;
  }
  if (!ignored.empty()) {
    quorum.json["ignored"] = std::move(ignored);
  }
  quorum.json["met"] = quorum.is_met;
  quorum.json["summary"] = quorum.summary;
  return quorum;
}

}  // namespace api::governance
