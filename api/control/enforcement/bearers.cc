#include "api/control/enforcement/bearers.h"

#include "api/control/service_tokens/token.h"
#include "api/control/tokens/credential_groups.h"
#include "api/control/tokens/service.h"
#include "api/control/tokens/subjects.h"
#include "api/identity/secrets.h"
#include "engine/base/guard.h"
#include "projections/fleet/devices.h"

namespace api {
namespace {

// This many bytes of tokens are about 30,000 ordinary credentials.
constexpr std::size_t kMaxOpenedBytes = std::size_t{16} << 20;

absl::StatusOr<Bearer> BearerOfServiceToken(std::string_view text, const std::string& hash,
                                            const engine::View& view) {
  using enum Bearer::Standing;
  ASSIGN_OR_RETURN(const auto token, FindServiceToken(view, ServiceTokenIdIn(text)));
  if (!token || !GUARD("enforce.service-secret", token->hash == hash)) {
    return Bearer{kInvalid, "invalid service token"};
  }
  if (const char* fault = token->FaultAt(engine::SystemClock().Now()).text) {
    return Bearer{token->is_revoked ? kRevoked : kInvalid, fault};
  }
  return Bearer{.standing = kGood, .kind = Bearer::Kind::kService, .user = token->Principal()};
}

}  // namespace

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
  const std::string hash = TokenHash(token);
  if (token.find(kServiceTokenPrefix) != std::string_view::npos) {
    return BearerOfServiceToken(token, hash, view);
  }
  if (!ClaimsToBeCredential(token)) {
    return OfDevice(hash, view);
  }
  if (const std::shared_ptr<const Credential> credential = Open(token, hash)) {
    return OfCredential(*credential, policy, view);
  }
  return GUARD("enforce.forged-credential", false)
             ? Bearer()
             : Bearer{Bearer::Standing::kInvalid, "invalid credential"};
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

absl::StatusOr<Bearer> Bearers::OfDevice(const std::string& hash, const engine::View& view) const {
  ASSIGN_OR_RETURN(const auto* devices, engine::ImageIn<projections::Devices>(view));
  const projections::DeviceEntry* entry = devices->WithToken(hash);
  if (entry == nullptr) {
    return Bearer();
  }
  const schemas::Device& device = entry->table();
  if (GUARD_AGAINST("enforce.revoked-device", devices->IsRevoked(schemas::Text(device.id())))) {
    return Bearer{Bearer::Standing::kRevoked, "the device is revoked"};
  }
  if (GUARD_AGAINST("enforce.expired-device",
                    projections::HasExpired(device, engine::SystemClock().Now()))) {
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
  engine::Footprint unused;
  ASSIGN_OR_RETURN(std::string why, WhyRevoked(credential, {view, now, unused}));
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

std::shared_ptr<const Credential> Bearers::Open(std::string_view token, const std::string& hash) {
  {
    const engine::MutexLock lock(mutex_);
    if (const auto known = opened_.find(hash); known != opened_.end()) {
      return known->second;
    }
  }
  std::optional<Credential> credential = key_ ? key_->Open(token) : std::nullopt;
  if (!credential) {
    return nullptr;
  }
  const engine::MutexLock lock(mutex_);
  opened_bytes_ += token.size();
  if (opened_bytes_ > kMaxOpenedBytes) {
    opened_.clear();
    opened_bytes_ = token.size();
  }
  return opened_[hash] = std::make_shared<const Credential>(*std::move(credential));
}

}  // namespace api
