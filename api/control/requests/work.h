// EffectWork: what an effect does, in a form that any replica can retry. Thread-safe; never blocks.

#pragma once

#include "api/policy/proposals/pull_request.h"
#include "engine/audit/audit_chain.h"

namespace api {

inline constexpr char kApproveAction[] = "request.approve";
inline constexpr char kWithdrawAction[] = "request.withdraw";
inline constexpr char kToggleAction[] = "toggle.propose";

struct EffectWork {
  // It is appended when the effect is done. Its action and target are those of the effect.
  engine::AuditDraft audit;
  std::string note = {};  // What the decider of a request wrote.
  std::string branch_prefix = {};
  std::string title = {};
  std::string body = {};
  std::vector<proposals::Edit> edits = {};

  static EffectWork FromJson(std::string_view text);
  std::string ToJson() const;

  bool is_decision() const { return audit.action.starts_with("request."); }
  // Names the edits, whoever asks for them and why.
  std::string Change() const;
  // Names the request, or else the change.
  std::string Subject() const;
  // Says whether both may edit the same field of a document.
  bool Overlaps(const EffectWork& other) const;
  // All approvals of one request get the same id, and so the same branch.
  std::string NewEffectId() const;
  proposals::PullRequest ToPullRequest(const std::string& effect_id) const;
};

}  // namespace api
