// Exchanges the OIDC token of a CI job for the credential of a workload.

#include "api/common/quoting.h"
#include "api/control/shared/issuer_access.h"
#include "api/control/tokens/credential_groups.h"
#include "api/control/tokens/halos_exchanges.h"
#include "api/control/tokens/routes.h"
#include "api/control/tokens/workload_rules.h"
#include "api/dispatch/commit.h"
#include "api/identity/secrets.h"
#include "api/policy/assign.h"
#include "api/policy/fields.h"
#include "engine/backend/key_value.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "projections/people/credentials.h"

namespace api {
namespace {

// A token that names a trusted issuer. Its signature is not checked yet.
struct CiToken {
  Token token;
  const policy::WorkloadIssuer* issuer;  // It points into the call's policy.
  ClaimRules expected;
  std::string replay_hash;
  FetchOptions access;

  const JsonObject& claims() const { return *token.Claims(); }
  // Returns 0 unless the claim is a number. The bound keeps microseconds within 64 bits.
  double Seconds(const char* name) const {
    const JsonValue* claim = Present(claims(), name);
    return claim == nullptr ? 0 : std::clamp(NumberAt(*claim, ""), 0.0, 1e11);
  }

  // An issuer's clock may be ahead, but `exp` has no leeway.
  bool HasGoodClaims(engine::Timestamp clock) const {
    const double now = static_cast<double>(clock.micros) / 1e6;
    const double start = std::max(Seconds("iat"), Seconds("nbf"));
    const engine::Timestamp at_start{static_cast<std::int64_t>(start * 1e6)};
    return CheckClaims(claims(), expected, at_start) == ClaimVerdict::kGood &&
           GUARD("exchange.times",
                 Seconds("iat") > 0 && start <= now + kIssuerSkewSeconds && now < Seconds("exp"));
  }
};

absl::StatusOr<CiToken> ReadCiToken(const std::string& text, const policy::Policy& policy,
                                    const Portal& portal) {
  const absl::StatusOr<Token> token = Token::Parse(text, EdDsa::kAccepted);
  if (!token.ok() || !token->Claims() ||
      !policy::IsOneOf(TextIn(token->header(), "alg"), "RS256, ES256, EdDSA")) {
    return absl::InvalidArgumentError("it is not a JWT signed with RS256, ES256 or EdDSA");
  }
  const std::string url = TextIn(*token->Claims(), "iss");
  const std::string jti = TextIn(*token->Claims(), "jti");
  // The hash leaves the signature out, because anybody can turn one ECDSA signature into another.
  const std::string hash =
      TokenHash(jti.empty() ? text.substr(0, text.rfind('.')) : url + " " + jti);
  for (const policy::WorkloadIssuer& issuer : policy.workloads.issuers) {
    if (issuer.url == url) {
      const auto& audience = issuer.audience.empty() ? policy.workloads.audience : issuer.audience;
      return CiToken{
          *token, &issuer, {url, audience}, hash, AccessToIssuer(url, issuer.ca_file, portal)};
    }
  }
  return absl::InvalidArgumentError("workloads.issuers does not list its issuer " +
                                    YamlString(url.substr(0, 300)));
}

// The exchange of one token whose signature is good.
class CiExchange {
 public:
  CiExchange(const TokenService& service, const Call& call, const CiToken& token)
      : service_(service),
        call_(call),
        token_(token),
        match_(MatchWorkload(*call.policy.good, token.issuer->name, token.claims())) {
    if (match_) {
      credential_ = {.subject = match_->subject,
                     .groups = match_->rule->groups,
                     .has_workload_root = true,
                     .rule = match_->rule->name};
      const policy::Ring* ring = RingOf(*call.policy.good, credential_.subject, credential_.groups);
      ring_ = ring == nullptr ? "" : ring->name;
    }
  }

  Response Run() {
    const auto refusal = service_.Rule(call_, std::bind_front(&CiExchange::Judge, this));
    if (!refusal.ok()) {
      return OAuthFailure(*call_.request, refusal.status());
    }
    if (!*refusal) {
      return IssuedResponse(service_.key, credential_, *call_.policy.good, ring_);
    }
    if (denial_.empty()) {
      const JsonValue* audience = Present(token_.claims(), "aud");
      const std::string found = audience == nullptr ? "" : CanonicalJson(*audience);
      engine::Log(engine::Severity::kInfo, "a CI token has a wrong aud, exp, nbf or iat",
                  {{"request_id", call_.request->id()},
                   {"issuer", token_.issuer->name},
                   {"aud", found.size() <= 300 ? found : std::string("over 300 bytes")}});
    } else {
      AuditDenial();
    }
    return **refusal;
  }

 private:
  absl::StatusOr<TokenRuling> Judge(const engine::DecideContext& context) {
    denial_.clear();
    if (!token_.HasGoodClaims(context.clock)) {
      return TokenRuling{SubjectTokenRejected()};
    }
    if (!match_) {
      return Deny("no workloads rule matches the token's claims");
    }
    ASSIGN_OR_RETURN(const auto* credentials,
                     engine::ImageIn<projections::Credentials>(context.view));
    const engine::Timestamp keep_until{
        static_cast<std::int64_t>((token_.Seconds("exp") + kIssuerSkewSeconds) * 1e6)};
    // The first use is always recorded, so a token ends once its issuer loses `allowReuse`.
    const auto used = DraftUsedToken(*credentials, token_.replay_hash, keep_until, context);
    if (!used && !GUARD("exchange.reuse", token_.issuer->allows_reuse)) {
      return Deny("subject token already exchanged (replay)");
    }
    ASSIGN_OR_RETURN(const bool is_from_before,
                     HalosMayHaveExchanged(context.view, token_.issuer->url,
                                           TextIn(token_.claims(), "jti"), token_.Seconds("iat")));
    if (GUARD_AGAINST("exchange.at-halos", is_from_before && !token_.issuer->allows_reuse)) {
      return Deny("subject token may have been exchanged at Halos (replay); get a new one");
    }
    credential_.Begin(StoreSeconds(context),
                      match_->rule->max_ttl_seconds.value_or(kDefaultCredentialSeconds));
    credential_.auth_time = credential_.issued_at;
    ASSIGN_OR_RETURN(const std::string revoked, WhyRevoked(credential_, context));
    const std::string fault = revoked.empty() ? WhyTooLarge(service_.key, credential_) : revoked;
    if (!fault.empty()) {
      return Deny(fault);
    }
    engine::AuditDraft entry = GrantEntry();
    if (used) {
      return TokenRuling{.proposal = {{*used}, std::move(entry)}};
    }
    entry.details["reused"] = "true";
    return TokenRuling{.proposal = {{}, std::move(entry)}};
  }

  TokenRuling Deny(const std::string& reason) {
    denial_ = reason;
    return {OAuthError(400, "invalid_grant", reason)};
  }

  engine::AuditDraft GrantEntry() const {
    engine::AuditDraft entry = AuditDraftOf(call_, kCiExchangeAction, credential_.rule,
                                            {{"issuer", token_.issuer->name},
                                             {"rule", credential_.rule},
                                             {"ciSubject", TextIn(token_.claims(), "sub")},
                                             {"ring", ring_}});
    entry.actor = credential_.subject;
    DescribeIssued(credential_, entry);
    if (const std::string jti = TextIn(token_.claims(), "jti"); !jti.empty()) {
      entry.details["jti"] = jti;
    }
    for (const auto& match : match_->rule->matches) {
      entry.details["claim." + match.claim] = MatchingClaim(token_.claims(), match).value_or("");
    }
    return entry;
  }

  // Every customer of a public issuer can get signed tokens, and must not fill the audit with them.
  void AuditDenial() const {
    const engine::Deadline deadline = call_.request->deadline();
    const std::string key = "workload-denials/" + TokenHash(token_.issuer->name) + "/" +
                            ClientKey(call_.caller.address);
    const auto count =
        service_.store.engine().key_value().Count(key, std::chrono::minutes(1), 1, deadline);
    if (GUARD("exchange.denials", count.value_or(0) == 1)) {
      engine::AuditDraft entry =
          AuditDraftOf(call_, "workload.token.denied", "",
                       {{"issuer", token_.issuer->name}, {"reason", denial_}});
      entry.actor = token_.issuer->name + ":" + TextIn(token_.claims(), "sub");
      CommitAudit(service_.store.committer(), entry, deadline).IgnoreError();
      if (!match_) {
        engine::Log(engine::Severity::kWarning, "no workloads rule matches a CI token",
                    {{"request_id", call_.request->id()},
                     {"issuer", token_.issuer->name},
                     {"cause", WhyNoWorkloadMatches(*call_.policy.good, token_.issuer->name,
                                                    token_.claims())}});
      }
    }
  }

  const TokenService& service_;
  const Call& call_;
  const CiToken& token_;
  const std::optional<WorkloadMatch> match_;
  Credential credential_;
  std::string ring_;
  std::string denial_;
};

}  // namespace

bool AwaitIssuerKeys(TokenService& service, const Call& call, std::function<void()> resume) {
  const ExchangeForm form(*call.request);
  if (call.policy.good == nullptr || form.IsDelegation() || form.Refusal() ||
      GUARD_AGAINST("exchange.blocked-fetch",
                    service.limiter.Blocks(FailureClass::kExchange, call))) {
    return false;
  }
  const absl::StatusOr<CiToken> ci =
      ReadCiToken(form.Get("subject_token"), *call.policy.good, service.portal);
  return ci.ok() && service.issuers.Refresh(ci->access, ci->token, std::move(resume));
}

Response ExchangeCiToken(TokenService& service, const Call& call, const ExchangeForm& form) {
  const absl::StatusOr<CiToken> ci =
      ReadCiToken(form.Get("subject_token"), *call.policy.good, service.portal);
  if (!ci.ok()) {
    return service.RejectForgery(FailureClass::kExchange, call, engine::MessageOf(ci.status()));
  }
  const auto verdict = service.issuers.Check(ci->access, ci->token);
  if (!verdict) {
    return service.SlowDown(FailureClass::kExchange, call)
        .value_or(OAuthUnavailable("the token's issuer cannot be reached"));
  }
  if (!GUARD("exchange.signature", verdict == SignatureVerdict::kGood)) {
    return service.RejectForgery(FailureClass::kExchange, call, "no key of its issuer signed it");
  }
  return CiExchange(service, call, *ci).Run();
}

}  // namespace api
