// Decides whether a workload or an agent may call a remote agent.

#include <re2/re2.h>

#include "api/common/json_fields.h"
#include "api/control/tokens/agent_rules.h"
#include "api/control/tokens/routes.h"
#include "api/dispatch/commit.h"
#include "api/http_client/transfer.h"
#include "api/identity/bearer.h"
#include "api/identity/fetch.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api {
namespace {

std::optional<Credential> BearerCredential(const TokenService& service, const Call& call) {
  return service.key.Open(BearerToken(call.request->Header("Authorization").value_or("")));
}

// It checks only the signature. Expiry and revocations are judged together with the audit entry.
class WorkloadGate final : public Gate {
 public:
  explicit WorkloadGate(const TokenService& service) : service_(service) {}

  bool Claims(Access access, const Request& /*request*/) const override {
    return access == Access::kWorkload;
  }

  Verdict Admit(Access /*access*/, Call& call) override {
    if (const std::optional<Credential> credential = BearerCredential(service_, call)) {
      call.caller.actor = credential->subject;
      return Passed::kYes;
    }
    Limiter& limiter = service_.limiter;
    if (std::optional<Denial> blocked = limiter.Check(FailureClass::kDelegation, call)) {
      return *std::move(blocked);
    }
    limiter.Count("egress", "invalid");
    return limiter.Charge(FailureClass::kDelegation, call,
                          Unauthorized("workload or agent credential required"));
  }

 private:
  const TokenService& service_;
};

struct EgressQuestion {
  std::string agent;
  std::string url;
  std::string skill;
};

struct EgressDecision {
  std::string fault;  // It is empty if the call is allowed.
  std::string agent = {};
  std::string digest = {};
};

// Returns an empty text for a URL that parsers may read differently, such as one with a user.
std::string EgressOrigin(const std::string& url) {
  const std::string lower = engine::LowerCase(url);
  const UrlOrigin origin = IsSecureUrl(lower) ? OriginOfUrl(lower) : UrlOrigin();
  return origin.host.empty() ? "" : origin.scheme + "://" + origin.host + ":" + origin.port;
}

// Several remote agents may share an origin. The first one that allows the call decides.
EgressDecision DecideEgress(const policy::Policy& policy, const AgentRules& rules,
                            const EgressQuestion& question) {
  if (const std::string fault = rules.ChainFault(); !GUARD("egress.chain", fault.empty())) {
    return {fault};
  }
  const std::string origin = EgressOrigin(question.url);
  EgressDecision decision{"agents.remote does not list the remote agent"};
  for (const policy::RemoteAgent& remote : policy.agents.remote) {
    if ((question.agent.empty() || question.agent == remote.name) &&
        (question.url.empty() ||
         GUARD("egress.origin", !origin.empty() && origin == EgressOrigin(remote.card_url)))) {
      decision = {rules.RemoteFault(remote, question.skill), remote.name, remote.digest};
      if (decision.fault.empty()) {
        break;
      }
    }
  }
  return decision;
}

// A URL's user, query and fragment may hold secrets.
std::string UrlForAudit(std::string url) {
  static const RE2 secret_parts(R"((?s)(//)[^/?#]*@|[?#].*)");
  RE2::GlobalReplace(&url, secret_parts, R"(\1)");
  return url;
}

Response RuleOnEgress(const TokenService& service, const Call& call,
                      const EgressQuestion& question) {
  Credential credential = *BearerCredential(service, call);
  if (const absl::Status refreshed = service.RefreshGroups(call, credential); !refreshed.ok()) {
    return StoreFailure(*call.request, refreshed);
  }
  const AgentRules rules(*call.policy.good, credential);
  const EgressDecision decision = DecideEgress(*call.policy.good, rules, question);
  const bool is_allowed = decision.fault.empty();
  const std::string reason = is_allowed ? "allowed" : decision.fault;
  JsonObject json = WithoutEmptyMembers({{"agent", decision.agent},
                                         {"digest", decision.digest},
                                         {"reason", reason},
                                         {"ring", rules.ring()},
                                         {"unit", rules.unit()}});
  json["allow"] = is_allowed;
  const Response response = JsonResponse(200, CanonicalJson(json));
  const std::string url = UrlForAudit(question.url);

  const auto judge = [&](const engine::DecideContext& context) -> absl::StatusOr<TokenRuling> {
    if (!credential.IsCurrent(StoreSeconds(context))) {
      return TokenRuling{Unauthorized("the credential has expired or is not valid yet")};
    }
    ASSIGN_OR_RETURN(const std::string revoked, service.WhyDead(credential, context));
    TokenRuling ruling;
    if (!revoked.empty() || !is_allowed) {
      ruling.refusal = revoked.empty() ? response : ControlError(403, revoked);
    }
    ruling.proposal.audit =
        AuditDraftOf(call, ruling.refusal ? "agent.egress.deny" : "agent.egress.allow",
                     question.agent.empty() ? url : question.agent,
                     {{"agent", decision.agent},
                      {"url", url},
                      {"skill", question.skill},
                      {"reason", revoked.empty() ? reason : revoked},
                      {"ring", rules.ring()},
                      {"unit", rules.unit()},
                      {"chain", credential.Chain()},
                      {"jti", credential.jti}});
    return ruling;
  };
  const auto refusal = service.Rule(call, judge);
  return refusal.ok() ? refusal->value_or(response) : StoreFailure(*call.request, refusal.status());
}

Response AnswerEgress(const TokenService& service, const Call& call) {
  if (call.policy.good == nullptr) {
    return PolicyNotLoaded();
  }
  const auto body = JsonFields::OfBody(call.request->body(), 4096);
  const EgressQuestion question{body.Text("agent"), body.Text("url"), body.Text("skill")};
  if (question.skill.empty()) {
    body.Fail(body.FindMisspelling({"agent", "url", "skill"}));
  }
  if (!body.fault().empty()) {
    return ControlError(400, body.Refusal());
  }
  if (question.agent.empty() && question.url.empty()) {
    return ControlError(400, "agent or url is required");
  }
  return RuleOnEgress(service, call, question);
}

}  // namespace

void AddEgressRoute(Host& host, TokenService& service) {
  host.admission.AddGate(host.Keep<WorkloadGate>(service));
  host.routes.Add({{Method::kPost, kEgressPath, Access::kWorkload,
                    Blocking{&service.pool, std::bind_front(AnswerEgress, std::cref(service))}}});
}

}  // namespace api
