#include "engine/heartbeat/proof.h"

#include <utility>

#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {
namespace {

// A heartbeat that is under way when a reader asks has ended by then.
constexpr Duration kProofRetryWindow = std::chrono::seconds(2);

}  // namespace

Proof::~Proof() {
  Failed(absl::UnavailableError("shutting down"));
}

void Proof::Acknowledged(const Origin& origin, Duration sent) {
  std::vector<std::pair<Asker, absl::Status>> told;
  {
    MutexLock lock(mutex_);
    // Two ways can acknowledge; what was sent last proves most.
    if (!origin_.has_value() || sent >= sent_) {
      origin_ = origin;
      sent_ = sent;
    }
    for (Waiting& waiting : std::exchange(waiting_, {})) {
      const absl::Status status = CheckLocked(waiting.origin, waiting.claim, waiting.seen);
      // After a pause of the store, the commits that were under way are too old to prove anything.
      // The next one can.
      const bool is_late = !status.ok() && !IsOpposed(waiting.claim) && origin_ == waiting.origin;
      if (GUARD_AGAINST("proof.late-commit", is_late) &&
          GUARD("proof.retry-window", clock_.SinceBoot() < waiting.retry_until)) {
        waiting_.push_back(std::move(waiting));
      } else {
        told.emplace_back(
            std::move(waiting.asker),
            is_late && has_standby_ ? WithReason(Reason::kStandbyAway, status) : status);
      }
    }
    if (!waiting_.empty() && on_wanted_) {
      on_wanted_();
    }
  }
  for (const auto& [asker, status] : told) {
    asker(status);
  }
}

void Proof::Failed(const absl::Status& why) {
  std::vector<Waiting> denied;
  {
    MutexLock lock(mutex_);
    denied.swap(waiting_);
  }
  const Reason reason = MayAwaitStandby(why) ? Reason::kStandbyAway : ReasonOf(why);
  for (const Waiting& waiting : denied) {
    waiting.asker(WithReason(
        reason, absl::UnavailableError("the store acknowledged no commit: " + MessageOf(why))));
  }
}

// The first such commits only time out. The backend names the standby after a few seconds.
bool Proof::MayAwaitStandby(const absl::Status& commit) const {
  MutexLock lock(mutex_);
  return has_standby_ && !absl::IsFailedPrecondition(commit) &&
         (ReasonOf(commit) == Reason::kNone || ReasonOf(commit) == Reason::kStandbyAway);
}

bool Proof::IsOpposed(Claim claim) const {
  return claim != Claim::kPrimary && !objection_.ok();
}

absl::Status Proof::CheckLocked(const Origin& origin, Claim claim, Duration seen) const {
  if (GUARD_AGAINST("proof.objection", IsOpposed(claim))) {
    return objection_;
  }
  if (!GUARD("proof.origin", origin_ == origin)) {
    return absl::UnavailableError(
        "another incarnation of the store acknowledged this replica's last commit");
  }
  if (!GUARD("proof.bound", clock_.SinceBoot() - sent_ <= bound_)) {
    return absl::UnavailableError("the store acknowledged no commit of ours recently");
  }
  if (!GUARD("proof.after-rows", sent_ > seen)) {
    return absl::UnavailableError("the synchronous standby may lack the newest records");
  }
  return absl::OkStatus();
}

absl::Status Proof::Check(const Origin& origin, Claim claim) const {
  MutexLock lock(mutex_);
  return CheckLocked(origin, claim);
}

void Proof::Ask(const Origin& origin, Asker asker, Claim claim) {
  AnswerOrQueue({origin, claim, std::move(asker), clock_.SinceBoot() + kProofRetryWindow});
}

void Proof::AskReplicated(const Origin& origin, Duration seen, Asker asker) {
  bool has_no_standby = false;
  {
    MutexLock lock(mutex_);
    has_no_standby = without_standby_ == origin;
  }
  if (GUARD("proof.standby", has_no_standby)) {
    return asker(absl::OkStatus());
  }
  AnswerOrQueue(
      {origin, Claim::kPrimary, std::move(asker), clock_.SinceBoot() + kProofRetryWindow, seen});
}

void Proof::NoteCatchUp(const Origin& origin, bool may_have_standby) {
  MutexLock lock(mutex_);
  has_standby_ = may_have_standby;
  if (may_have_standby) {
    without_standby_.reset();
  } else {
    without_standby_ = origin;
  }
}

void Proof::AnswerOrQueue(Waiting waiting) {
  absl::Status now;
  {
    MutexLock lock(mutex_);
    now = CheckLocked(waiting.origin, waiting.claim, waiting.seen);
    if (!now.ok() && !IsOpposed(waiting.claim)) {
      waiting_.push_back(std::move(waiting));
      if (on_wanted_) {
        on_wanted_();
      }
      return;
    }
  }
  waiting.asker(now);
}

void Proof::SetOnWanted(std::function<void()> on_wanted) {
  MutexLock lock(mutex_);
  on_wanted_ = std::move(on_wanted);
}

void Proof::SetObjection(absl::Status objection) {
  MutexLock lock(mutex_);
  objection_ = std::move(objection);
}

std::optional<Duration> Proof::Age() const {
  MutexLock lock(mutex_);
  return origin_.has_value() ? std::optional(clock_.SinceBoot() - sent_) : std::nullopt;
}

}  // namespace engine::inline libhalo
