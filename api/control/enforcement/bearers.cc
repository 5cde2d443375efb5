#include "api/control/enforcement/bearers.h"

#include "api/access/authorization.h"
#include "api/control/tokens/credential_groups.h"
#include "api/control/tokens/service.h"
#include "api/control/tokens/subjects.h"
#include "api/identity/secrets.h"
#include "engine/base/guard.h"
#include "projections/devices/devices.h"
#include "schemas/service_token.h"

namespace api {

Bearers::Bearers(Provisioning provisioning, const std::optional<Ed25519Key>& workload_key)
    : provisioning_(provisioning) {
  if (workload_key) {
    key_.emplace(*workload_key);
  }
}

absl::StatusOr<Bearer> Bearers::OfToken(std::string_view token, const policy::Policy* policy,
                                        const engine::View& view) {
  if (token.empty()) {
    return Bearer();
  }
  if (token.find(kServiceTokenPrefix) != std::string_view::npos) {
    return OfServiceToken(token, view);
  }
  const auto open = [&] {
    return key_ && ClaimsToBeCredential(token) ? key_->Open(token) : std::nullopt;
  };
  if (const std::shared_ptr<const Credential> credential =
          opened_.Get(token, open, [](const Credential&) { return true; })) {
    return OfCredential(*credential, policy, view);
  }
  if (!ClaimsToBeCredential(token)) {
    return OfDevice(TokenHash(token), view);
  }
  return Bearer{Bearer::Standing::kInvalid, "invalid credential"};
}

absl::StatusOr<Bearer> Bearers::OfPerson(std::string user, std::vector<std::string> groups,
                                         const engine::View& view) const {
  ASSIGN_OR_RETURN(const auto* credentials, engine::ImageIn<projections::Credentials>(view));
  const auto* revocation = FindRevokedSubject(*credentials, user, engine::SystemClock().Now());
  if (GUARD_AGAINST("enforce.revoked-person", revocation != nullptr)) {
    return Bearer{Bearer::Standing::kRevoked, "the user is revoked"};
  }
  return AskDirectory({.user = std::move(user), .groups = std::move(groups)}, view);
}

absl::StatusOr<Bearer> Bearers::OfServiceToken(std::string_view text, const engine::View& view) {
  using enum Bearer::Standing;
  ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::Documents>(view));
  const auto read = [&]() -> std::optional<KnownToken> {
    engine::DocumentId id{schemas::kServiceTokenKind, ServiceTokenIdIn(text)};
    const projections::Document* document = documents->Find(id);
    if (document == nullptr) {
      return std::nullopt;
    }
    ServiceToken token = ServiceToken::Decode(id.name, document->body);
    if (!GUARD("enforce.service-secret", token.hash == TokenHash(text))) {
      return std::nullopt;
    }
    return KnownToken{std::move(id), document->body, token.Principal(), std::move(token)};
  };
  const auto is_current = [documents](const KnownToken& known) {
    const projections::Document* document = documents->Find(known.id);
    return GUARD("enforce.service-changed", document != nullptr && document->body == known.body);
  };
  const std::shared_ptr<const KnownToken> known = known_.Get(text, read, is_current);
  if (known == nullptr) {
    return Bearer{kInvalid, "invalid service token"};
  }
  if (const char* fault = known->token.FaultAt(engine::SystemClock().Now()).text) {
    return Bearer{known->token.is_revoked ? kRevoked : kInvalid, fault};
  }
  return Bearer{.standing = kGood,
                .kind = Bearer::Kind::kService,
                .user = known->principal,
                .may_evaluate_flags = Allows(known->token.grant, Access::kFlags),
                .may_pass_proxies = Allows(known->token.grant, Access::kSession)};
}

absl::StatusOr<Bearer> Bearers::OfDevice(const std::string& hash, const engine::View& view) const {
  ASSIGN_OR_RETURN(const auto* devices, engine::ImageIn<projections::Devices>(view));
  const projections::DeviceEntry* entry = devices->WithToken(hash);
  if (entry == nullptr) {
    return Bearer();
  }
  const schemas::Device& device = entry->table();
  const auto status = devices->StatusOf(device, engine::SystemClock().Now());
  if (GUARD_AGAINST("enforce.revoked-device", status == projections::DeviceStatus::kRevoked)) {
    return Bearer{Bearer::Standing::kRevoked, "the device is revoked"};
  }
  if (GUARD_AGAINST("enforce.expired-device", status == projections::DeviceStatus::kExpired)) {
    return Bearer{Bearer::Standing::kInvalid, "device enrollment expired: re-enroll"};
  }
  // An enrollment proves no later login: its token may be older than a revocation.
  return OfPerson(device.user()->str(), projections::TextsOf(*device.groups()), view);
}

absl::StatusOr<Bearer> Bearers::OfCredential(const Credential& credential,
                                             const policy::Policy* policy,
                                             const engine::View& view) const {
  using enum Bearer::Standing;
  // A revocation outlasts what it covers, so one clock for both leaves no gap, even a wrong one.
  const engine::Timestamp now = engine::SystemClock().Now();
  if (!GUARD("enforce.expired-credential", credential.IsCurrent(now.micros / 1'000'000))) {
    return Bearer{kInvalid, "the credential has expired or is not valid yet"};
  }
  ASSIGN_OR_RETURN(std::string why, WhyRevoked(credential, view, now));
  if (GUARD_AGAINST("enforce.revoked-credential", !why.empty())) {
    return Bearer{kRevoked, std::move(why)};
  }
  if (policy != nullptr && MayLackNamedGroups(*policy, credential)) {
    return Bearer{kInvalid, "the policy names other groups than the credential knows of"};
  }
  Bearer bearer{.standing = kGood, .user = credential.subject, .groups = credential.groups};
  if (!credential.has_workload_root) {
    return AskDirectory(std::move(bearer), view);
  }
  bearer.kind = Bearer::Kind::kWorkload;
  return bearer;
}

absl::StatusOr<Bearer> Bearers::AskDirectory(Bearer bearer, const engine::View& view) const {
  ASSIGN_OR_RETURN(const bool is_admitted, provisioning_.Admits(view, bearer.user, &bearer.groups));
  if (!GUARD("enforce.inactive", is_admitted)) {
    return Bearer{Bearer::Standing::kInactive, kNotProvisioned};
  }
  bearer.standing = Bearer::Standing::kGood;
  return bearer;
}

}  // namespace api
