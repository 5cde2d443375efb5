#include "api/control/requests/claim.h"

#include "api/identity/secrets.h"
#include "engine/backend/key_value.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

constexpr std::chrono::minutes kClaimLockTime(3);
constexpr std::chrono::seconds kClaimSignTime(15);
constexpr std::chrono::seconds kClaimValidTime(10);
constexpr std::chrono::seconds kClaimRenewalInterval(2);
constexpr std::chrono::milliseconds kClaimPollInterval(100);

engine::Deadline ClaimCallDeadline() {
  return engine::Deadline::After(kClaimSignTime - kClaimValidTime);
}

}  // namespace

SubjectClaim::SubjectClaim(engine::Engine& engine, DeadClaims& dead)
    : rows_(engine.key_value()), dead_(dead), owner_("claimant/" + RandomToken(12)) {
  // Only one process has a data directory open, so the claims of earlier ones are void.
  static const std::string this_process = RandomToken(12);
  if (engine.backend() == "file") {
    key_ending_ = "/" + this_process;
  }
}

SubjectClaim::~SubjectClaim() {
  const engine::Deadline deadline = ClaimCallDeadline();
  for (const std::string& key : keys_) {
    if (!rows_.Unlock(key, owner_, deadline).ok()) {
      engine::MutexLock lock(dead_.mutex);
      dead_.locks.emplace(key, owner_);
    }
  }
}

absl::StatusOr<bool> SubjectClaim::Take(const std::string& subject, engine::Duration patience) {
  const auto end = engine::Deadline::After(patience);
  engine::Mutex mutex;
  engine::CondVar never;
  while (true) {
    ASSIGN_OR_RETURN(const bool is_ours, TryLock("claim/" + subject + key_ending_));
    if (is_ours || end.HasPassed()) {
      return is_ours;
    }
    if (!keys_.empty()) {
      RETURN_IF_ERROR(KeepAlive());
    }
    engine::MutexLock lock(mutex);
    never.WaitUntil(mutex, engine::Deadline::After(kClaimPollInterval));
  }
}

absl::StatusOr<bool> SubjectClaim::TryLock(const std::string& key) {
  ASSIGN_OR_RETURN(const auto holder, rows_.Get(key, ClaimCallDeadline()));
  if (holder) {
    ASSIGN_OR_RETURN(const auto sign, rows_.Get(holder->value, ClaimCallDeadline()));
    if (engine::MutexLock lock(dead_.mutex);
        GUARD_AGAINST("requests.claim", sign && !dead_.locks.contains({key, holder->value}))) {
      return false;
    }
    RETURN_IF_ERROR(rows_.Unlock(key, holder->value, ClaimCallDeadline()).status());
    engine::MutexLock lock(dead_.mutex);
    dead_.locks.erase({key, holder->value});
  }
  RETURN_IF_ERROR(Renew());
  keys_.insert(key);
  ASSIGN_OR_RETURN(const bool is_ours,
                   rows_.TryLock(key, owner_, kClaimLockTime, ClaimCallDeadline()));
  if (!is_ours) {
    keys_.erase(key);
  }
  return is_ours;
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
      rows_.Put(owner_, "", kClaimSignTime, keys_.empty() ? ClaimCallDeadline() : valid_until_));
  valid_until_ = valid_until;
  return absl::OkStatus();
}

}  // namespace api
