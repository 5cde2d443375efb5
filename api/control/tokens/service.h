// TokenService: what the CI exchange, delegation and egress share.
//
// All three decide under the journal's lock. That orders them with every revocation, and gives them
// the store's clock.

#pragma once

#include <string>

#include "api/control/people/sessions.h"
#include "api/control/shared/parts.h"
#include "api/control/tokens/issuers.h"
#include "api/control/tokens/oauth.h"

namespace api {

inline constexpr char kLoginRevoked[] = "the subject's session is revoked";

struct TokenRuling {
  std::optional<Response> refusal = {};
  engine::Proposal proposal = {};  // Its audit entry needs no records.
};

// Thread-safe.
struct TokenService {
  using Judge = std::function<absl::StatusOr<TokenRuling>(const engine::DecideContext&)>;

  TokenService(Store& store, const SharedParts& shared, const Sessions& sessions,
               const Ed25519Key& workload_key);
  // Fetches hand their requests to the pool, so they end first.
  ~TokenService() { issuers.Stop(); }

  // Commits the ruling and returns its refusal, which stands even if the audit fails. Returns
  // nothing only if a grant has committed. Blocks.
  absl::StatusOr<std::optional<Response>> Rule(const Call& call, const Judge& judge) const;

  // Gives a person's credential the groups of the directory, if that is authoritative. Blocks.
  absl::Status RefreshGroups(const Call& call, Credential& credential) const;
  // Does as WhyRevoked, and also asks the directory about a person.
  absl::StatusOr<std::string> WhyDead(const Credential& credential,
                                      const engine::DecideContext& context) const;

  // Returns the 429 of an exchange if the caller's address is blocked.
  std::optional<Response> SlowDown(FailureClass kind, const Call& call) const;
  // Logs and charges a subject token that no trusted key has signed. Blocks.
  Response RejectForgery(FailureClass kind, const Call& call, std::string_view cause) const;

  const CredentialKey key;
  Store& store;
  Limiter& limiter;
  RefusalAudit& refusals;
  const Sessions& sessions;
  const Portal& portal;
  const Provisioning provisioning;
  Issuers issuers;
  Workers pool{4, 4096};
};

// Returns the store's clock in seconds since 1970.
inline std::int64_t StoreSeconds(const engine::DecideContext& context) {
  return context.clock.micros / 1'000'000;
}

// Says which revocation or logout covers the credential. The text is empty if none does.
absl::StatusOr<std::string> WhyRevoked(const Credential& credential,
                                       const engine::DecideContext& context);

// Does the same for a read, which has no footprint.
absl::StatusOr<std::string> WhyRevoked(const Credential& credential, const engine::View& view,
                                       engine::Timestamp now,
                                       engine::Footprint* footprint = nullptr);

// Adds what the audit says of every new credential.
void DescribeIssued(const Credential& credential, engine::AuditDraft& entry);

}  // namespace api
