#include "api/control/tokens/service.h"

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/control/tokens/subjects.h"
#include "api/dispatch/commit.h"
#include "api/identity/user_id.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "projections/people/credentials.h"

namespace api {
namespace {

// Returns `45s`, `15m0s` or `1h0m0s`.
std::string LifetimeText(std::int64_t seconds) {
  return (seconds < 3600 ? "" : absl::StrFormat("%dh", seconds / 3600)) +
         (seconds < 60 ? "" : absl::StrFormat("%dm", seconds / 60 % 60)) +
         absl::StrFormat("%ds", seconds % 60);
}

// A name with a comma or a quote is written as a JSON string, so that it reads as one name.
std::string AuditedGroupList(std::vector<std::string> groups) {
  for (std::string& group : groups) {
    if (group.find_first_of(",\"") != std::string::npos) {
      group = CanonicalJson(JsonValue(group));
    }
  }
  return JoinTexts(groups);
}

// A login after a logout is dated `ended + 1` until the clock passes that. A credential that is
// dated later still, yet was issued earlier, comes from logouts that a restore has lost. A session
// has no jti, and its generation tells the same.
bool FollowsLogout(const Credential& credential, std::int64_t ended) {
  return credential.auth_time > ended &&
         GUARD("revoked.lost-login", credential.auth_time == ended + 1 ||
                                         credential.issued_at > ended || credential.jti.empty());
}

}  // namespace

TokenService::TokenService(Store& store, const SharedParts& shared, const Sessions& sessions,
                           const Ed25519Key& workload_key)
    : key(workload_key),
      store(store),
      limiter(shared.limiter),
      refusals(shared.refusals),
      sessions(sessions),
      portal(shared.portal),
      provisioning(shared.provisioning) {}

absl::StatusOr<std::optional<Response>> TokenService::Rule(const Call& call,
                                                           const Judge& judge) const {
  std::optional<Response> refusal;
  std::optional<engine::AuditDraft> entry_of_refusal;
  const auto propose =
      [&](const engine::DecideContext& context) -> absl::StatusOr<engine::Proposal> {
    refusal.reset();
    ASSIGN_OR_RETURN(TokenRuling ruling, judge(context));
    refusal = std::move(ruling.refusal);
    if (refusal) {
      entry_of_refusal = std::move(ruling.proposal.audit);
      return engine::Proposal();
    }
    ruling.proposal.handling.audits_alone = true;
    return std::move(ruling.proposal);
  };
  absl::Status status = Commit(store.committer(), propose, call.request->deadline());
  if (!GUARD("credential.audited", status.ok() || refusal.has_value())) {
    return status;
  }
  if (refusal && entry_of_refusal) {
    refusals.Record(*entry_of_refusal, call.request->deadline());
  }
  return refusal;
}

absl::Status TokenService::RefreshGroups(const Call& call, Credential& credential) const {
  // The replica's last view is enough to tell a store that has never had a directory.
  if (!provisioning.HasDirectory(*store.main().Last()) || credential.has_workload_root) {
    return absl::OkStatus();
  }
  const auto read = [&](const engine::DecideContext& context) -> absl::StatusOr<engine::Proposal> {
    RETURN_IF_ERROR(provisioning.Admits(context, credential.subject, &credential.groups).status());
    return engine::Proposal();
  };
  return Commit(store.committer(), read, call.request->deadline());
}

absl::StatusOr<std::string> TokenService::WhyDead(const Credential& credential,
                                                  const engine::DecideContext& context) const {
  ASSIGN_OR_RETURN(std::string why, WhyRevoked(credential, context));
  if (!why.empty() || credential.has_workload_root) {
    return why;
  }
  ASSIGN_OR_RETURN(const bool is_admitted, provisioning.Admits(context, credential.subject));
  return is_admitted ? "" : kNotProvisioned;
}

std::optional<Response> TokenService::SlowDown(FailureClass kind, const Call& call) const {
  if (!limiter.Check(kind, call)) {
    return std::nullopt;
  }
  return OAuthError(429, "slow_down", "too many failed attempts").With("Retry-After", "60");
}

Response TokenService::RejectForgery(FailureClass kind, const Call& call,
                                     std::string_view cause) const {
  if (std::optional<Response> blocked = SlowDown(kind, call)) {
    return *std::move(blocked);
  }
  engine::Log(
      engine::Severity::kWarning, "subject_token rejected",
      {{"request_id", call.request->id()}, {"address", call.caller.address}, {"cause", cause}});
  limiter.Count(kind == FailureClass::kExchange ? "exchange" : "delegation", "invalid");
  return limiter.Charge(kind, call, SubjectTokenRejected()).Recorded();
}

absl::StatusOr<std::string> WhyRevoked(const Credential& credential,
                                       const engine::DecideContext& context) {
  return WhyRevoked(credential, context.view, context.clock, &context.footprint);
}

absl::StatusOr<std::string> WhyRevoked(const Credential& credential, const engine::View& view,
                                       engine::Timestamp now, engine::Footprint* footprint) {
  using projections::Credentials;
  using projections::SessionRevocations;
  ASSIGN_OR_RETURN(const auto* credentials, engine::ImageIn<Credentials>(view));
  const auto note = [footprint](engine::StreamId stream, const char* prefix,
                                const std::string& key) {
    if (footprint != nullptr) {
      footprint->Read(projections::FactOf(stream, prefix + key));
    }
  };
  const auto find = [&](const std::string& key) {
    note(Credentials::kStream, "", key);
    return credentials->FindLive(key, now);
  };
  const auto covers = [&](const std::string& subject, std::int64_t second) {
    note(Credentials::kStream, projections::kRevokedSubject, subject);
    const auto* revocation = FindRevokedSubject(*credentials, subject, now);
    return revocation != nullptr && revocation->epoch() / 1'000'000 >= second;
  };
  std::vector<std::string> lineage = credential.ancestors;
  lineage.push_back(credential.jti);
  for (const std::string& jti : lineage) {
    if (!GUARD("revoked.jti", find(projections::kRevokedJti + jti) == nullptr)) {
      return "credential " + jti + " is revoked";
    }
  }
  for (const AgentActor& actor : credential.actors) {
    if (GUARD_AGAINST("revoked.agent", covers("agent:" + actor.name, credential.issued_at))) {
      return "agent:" + actor.name + " is revoked";
    }
  }
  const std::string root = CanonicalUser(credential.subject);
  if (GUARD_AGAINST("revoked.root", covers(root, credential.auth_time))) {
    return root + " is revoked";
  }
  if (credential.has_workload_root) {
    return "";
  }
  ASSIGN_OR_RETURN(const auto* sessions, engine::ImageIn<SessionRevocations>(view));
  note(SessionRevocations::kStream, "", root);
  const projections::SessionEpoch epoch = sessions->Of(root);
  const bool is_logged_in =
      epoch.generation == 0 || FollowsLogout(credential, epoch.nanos / 1'000'000'000);
  return GUARD("revoked.login", is_logged_in) ? "" : kLoginRevoked;
}

void DescribeIssued(const Credential& credential, engine::AuditDraft& entry) {
  entry.details["ttl"] = LifetimeText(credential.expires_at - credential.issued_at);
  entry.details["expires"] = engine::FormatTimestamp({credential.expires_at * 1'000'000});
  entry.details["groups"] = AuditedGroupList(credential.groups);
  if (!credential.actors.empty()) {
    entry.details["jti"] = credential.jti;
    entry.details["models"] = JoinTexts(credential.models);
  }
}

}  // namespace api
