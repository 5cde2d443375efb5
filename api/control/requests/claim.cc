#include "api/control/requests/claim.h"

#include "api/identity/secrets.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/key_value.h"

namespace api {
namespace {

constexpr std::chrono::minutes kClaimLockTime(3);
constexpr std::chrono::seconds kClaimSignTime(15);
constexpr std::chrono::seconds kClaimValidTime(10);
constexpr std::chrono::seconds kClaimRenewalInterval(2);

engine::Deadline ClaimCallDeadline() {
  return engine::Deadline::After(kClaimSignTime - kClaimValidTime);
}

}  // namespace

SubjectClaim::SubjectClaim(engine::Engine& engine, DeadClaims& dead, const std::string& subject)
    : rows_(engine.key_value()),
      dead_(dead),
      key_("claim/" + subject),
      owner_("claimant/" + RandomToken(12)) {
  // Only one process has a data directory open, so the claims of earlier ones are void.
  static const std::string this_process = RandomToken(12);
  if (engine.backend() == "file") {
    key_ += "/" + this_process;
  }
}

SubjectClaim::~SubjectClaim() {
  if (may_hold_ && !rows_.Unlock(key_, owner_, ClaimCallDeadline()).ok()) {
    engine::MutexLock lock(dead_.mutex);
    dead_.owners.insert(owner_);
  }
}

absl::StatusOr<bool> SubjectClaim::Take() {
  ASSIGN_OR_RETURN(const auto holder, rows_.Get(key_, ClaimCallDeadline()));
  if (holder) {
    ASSIGN_OR_RETURN(const auto sign, rows_.Get(holder->value, ClaimCallDeadline()));
    if (engine::MutexLock lock(dead_.mutex);
        !GUARD("requests.claim", !sign || dead_.owners.contains(holder->value))) {
      return false;
    }
    RETURN_IF_ERROR(rows_.Unlock(key_, holder->value, ClaimCallDeadline()).status());
    engine::MutexLock lock(dead_.mutex);
    dead_.owners.erase(holder->value);
  }
  RETURN_IF_ERROR(Renew());
  may_hold_ = true;
  return rows_.TryLock(key_, owner_, kClaimLockTime, ClaimCallDeadline());
}

absl::Status SubjectClaim::KeepAlive() {
  if (renew_at_.HasPassed() && !valid_until_.HasPassed()) {
    Renew().IgnoreError();
  }
  return valid_until_.HasPassed() ? absl::UnavailableError("state store unavailable")
                                  : absl::OkStatus();
}

absl::Status SubjectClaim::Renew() {
  const auto valid_until = engine::Deadline::After(kClaimValidTime);
  renew_at_ = engine::Deadline::After(kClaimRenewalInterval);
  RETURN_IF_ERROR(
      rows_.Put(owner_, "", kClaimSignTime, may_hold_ ? valid_until_ : ClaimCallDeadline()));
  valid_until_ = valid_until;
  return absl::OkStatus();
}

}  // namespace api
