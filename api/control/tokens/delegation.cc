// Exchanges a session or a credential for the credential of an agent that acts for it.

#include <absl/strings/str_format.h>

#include "api/control/tokens/agent_rules.h"
#include "api/control/tokens/credential_groups.h"
#include "api/control/tokens/routes.h"
#include "api/dispatch/commit.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

Credential ChildCredential(Credential parent, const ExchangeForm& form) {
  parent.rule.clear();
  parent.actors.push_back(
      {form.Get("actor_id"), form.Get("actor_harness"), form.Get("actor_session")});
  if (!parent.jti.empty()) {
    parent.ancestors.insert(parent.ancestors.begin(), parent.jti);
  }
  return parent;
}

// One delegation from a parent that this server signed. The constructor applies the policy, so that
// little remains to be done under the journal's lock.
class Delegation {
 public:
  // `session` is null unless the parent stands for one. `may_narrow` allows NarrowGroups.
  Delegation(const Call& call, const ExchangeForm& form, const Credential& parent,
             const Cookie* session, bool may_narrow)
      : call_(call),
        parent_(parent),
        session_(session),
        expires_in_(form.Get("expires_in")),
        child_(ChildCredential(parent, form)),
        groups_mark_(may_narrow ? NarrowGroups(*call.policy.good, child_) : ""),
        rules_(*call.policy.good, child_),
        chain_fault_(rules_.ChainFault()),
        models_(rules_.ModelsFor(form.Get("scope"))) {}

  Response Run(const TokenService& service) {
    const auto refusal =
        service.Rule(call_, std::bind_front(&Delegation::Judge, this, std::cref(service)));
    if (!refusal.ok()) {
      return OAuthFailure(*call_.request, refusal.status());
    }
    return *refusal ? **refusal
                    : IssuedResponse(service.key, child_, *call_.policy.good, rules_.ring());
  }

 private:
  absl::StatusOr<std::string> WhyDead(const TokenService& service,
                                      const engine::DecideContext& context) const {
    ASSIGN_OR_RETURN(std::string why, service.WhyDead(parent_, context));
    if (why.empty() && session_ != nullptr) {
      ASSIGN_OR_RETURN(const auto* revocations,
                       engine::ImageIn<projections::SessionRevocations>(context.view));
      why =
          GUARD("delegation.session", IsSessionAlive(*session_, *revocations)) ? "" : kLoginRevoked;
    }
    return why.empty() ? WhyRevoked(child_, context) : why;
  }

  absl::StatusOr<TokenRuling> Judge(const TokenService& service,
                                    const engine::DecideContext& context) {
    const std::int64_t now = StoreSeconds(context);
    if (!parent_.IsCurrent(now)) {
      return TokenRuling{SubjectTokenRejected()};
    }
    std::int64_t longest = std::min(rules_.MaxSeconds(), parent_.expires_at - now);
    if (!GUARD("credential.narrowed-life", groups_mark_.empty())) {
      longest = std::min(longest, kNarrowedCredentialSeconds);
    }
    const auto seconds = ParseInteger(expires_in_, 1, longest);
    child_.Begin(now, seconds.value_or(longest));
    child_.jti += groups_mark_;
    ASSIGN_OR_RETURN(const std::string dead, WhyDead(service, context));
    if (!dead.empty() || !chain_fault_.empty()) {
      return Deny("invalid_grant", dead.empty() ? chain_fault_ : dead);
    }
    if (!models_.ok()) {
      return Deny("invalid_scope", engine::MessageOf(models_.status()));
    }
    if (!GUARD("delegation.lifetime", expires_in_.empty() || seconds.ok())) {
      return Deny("invalid_scope",
                  absl::StrFormat("the policy and the parent limit expires_in to %d", longest));
    }
    child_.models = *models_;
    if (const std::string why = WhyTooLarge(service.key, child_); !why.empty()) {
      return Deny("invalid_grant", why);
    }
    engine::AuditDraft entry = Entry("agent.token.exchange");
    DescribeIssued(child_, entry);
    return TokenRuling{.proposal = {{}, std::move(entry)}};
  }

  TokenRuling Deny(const char* error, const std::string& reason) const {
    engine::AuditDraft entry = Entry("agent.token.denied");
    entry.details["reason"] = reason;
    return {OAuthError(400, error, reason), {{}, std::move(entry)}};
  }

  engine::AuditDraft Entry(const char* action) const {
    const char* kind = parent_.actors.empty() ? "workload" : "agent";
    engine::AuditDraft entry =
        AuditDraftOf(call_, action, child_.actors.back().name,
                     {{"via", session_ != nullptr ? "session" : kind},
                      {"rootKind", child_.has_workload_root ? "workload" : "human"},
                      {"chain", child_.Chain()},
                      {"depth", std::to_string(child_.actors.size())},
                      {"ring", rules_.ring()},
                      {"unit", rules_.unit()}});
    entry.actor = child_.subject;
    if (!parent_.jti.empty()) {
      entry.details["parentJti"] = parent_.jti;
    }
    return entry;
  }

  const Call& call_;
  const Credential& parent_;
  const Cookie* const session_;
  const std::string expires_in_;
  Credential child_;
  const std::string groups_mark_;
  const AgentRules rules_;
  const std::string chain_fault_;
  const absl::StatusOr<policy::Names> models_;
};

Response DelegateFrom(const TokenService& service, const Call& call, const ExchangeForm& form,
                      Credential parent, const Cookie* session) {
  const absl::Status refreshed = service.RefreshGroups(call, parent);
  // An authoritative directory gives a person all groups again at each step of a chain.
  const bool may_narrow =
      session != nullptr ||
      (!parent.has_workload_root &&
       service.provisioning.IsAuthoritative(*service.store.main().Last()).value_or(false));
  return refreshed.ok() ? Delegation(call, form, parent, session, may_narrow).Run(service)
                        : OAuthFailure(*call.request, refreshed);
}

Response DelegateFromSession(const TokenService& service, const Call& call,
                             const ExchangeForm& form) {
  const std::string value = form.Get("subject_token");
  std::optional<Cookie> session = service.sessions.Open(value);
  if (!session) {
    const bool was_ours =
        OpenCookie(value, service.sessions.Key(), engine::Timestamp()).has_value();
    return was_ours ? SubjectTokenRejected()
                    : service.RejectForgery(FailureClass::kDelegation, call, "it is not a session");
  }
  if (const absl::Status loaded = service.sessions.LoadGroups(*session, call.request->deadline());
      !loaded.ok()) {
    return absl::IsNotFound(loaded) ? SubjectTokenRejected()
                                    : OAuthUnavailable("state store unavailable");
  }
  const Credential parent{.subject = session->user,
                          .groups = session->groups,
                          .auth_time = session->issued_nanos / 1'000'000'000,
                          .expires_at = service.sessions.EndOf(*session)};
  return DelegateFrom(service, call, form, parent, &*session);
}

}  // namespace

Response Delegate(const TokenService& service, const Call& call, const ExchangeForm& form) {
  if (form.HasSession()) {
    return DelegateFromSession(service, call, form);
  }
  const std::optional<Credential> parent = service.key.Open(form.Get("subject_token"));
  if (!parent) {
    return service.RejectForgery(FailureClass::kDelegation, call,
                                 "it is not a credential of this server");
  }
  return DelegateFrom(service, call, form, *parent, nullptr);
}

}  // namespace api
