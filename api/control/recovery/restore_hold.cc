#include "api/control/recovery/restore_hold.h"

#include <utility>

#include "api/control/recovery/comparison.h"
#include "api/control/recovery/redo.h"
#include "api/dispatch/commit.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"

namespace api::recovery {

absl::Status ConfirmRestore(Store& store, const std::string& location,
                            const engine::AuditDraft& entry) {
  const auto propose = [&entry](const engine::DecideContext& /*context*/) {
    return engine::Proposal{
        .records = {}, .audit = entry, .handling = {.outlives_audit = true, .audits_alone = true}};
  };
  const absl::Status audited = Commit(store.committer(), propose, StepDeadline());
  // A damaged audit must not hold the store for good.
  if (engine::ReasonOf(audited) == engine::Reason::kAuditUnavailable) {
    engine::Log(engine::Severity::kWarning, "confirmed the restore without an audit entry",
                {{"actor", entry.actor}});
  } else {
    RETURN_IF_ERROR(audited);
  }
  RETURN_IF_ERROR(RecordLocation(store.engine(), location));
  return RemoveOrder(store.engine(), OrderKind::kConfirm);
}

RestoreHold::RestoreHold(Store& store)
    : store_(store), owes_mark_(store.engine().history_changes_at_open() > 0) {
  const absl::StatusOr<Whereabouts> found = Look();
  remembers_ = GUARD("recovery.holds-restore", found.ok() && !found->is_restored());
  SetWithholding(!remembers_);
}

bool RestoreHold::IsDue() const {
  return is_withholding_ || reviewed_epoch_ != store_.heartbeat().counters().epoch;
}

void RestoreHold::NoteMemory(bool remembers) {
  remembers_ = remembers && !store_.hold().is_held();
}

// A data directory reports a loss only once, so the mark keeps it across a restart.
absl::StatusOr<Whereabouts> RestoreHold::Look() {
  if (owes_mark_) {
    RETURN_IF_ERROR(MarkAsRestored(store_.engine()));
    owes_mark_ = false;
  }
  return ReadWhereabouts(store_.engine());
}

absl::StatusOr<bool> RestoreHold::Answer(const std::string& location) {
  ASSIGN_OR_RETURN(const auto order, FindOrder(store_.engine(), OrderKind::kConfirm));
  if (order) {
    RETURN_IF_ERROR(
        ConfirmRestore(store_, location,
                       {.actor = kRecoveryActor,
                        .action = "recovery.confirm",
                        .details = {{"user", order->user}, {"reason", order->reason}}}));
  } else if (remembers_) {
    RETURN_IF_ERROR(RecordLocation(store_.engine(), location));
  }
  return order.has_value() || remembers_;
}

absl::Status RestoreHold::Review(const std::function<absl::Status()>& catch_up) {
  const std::uint64_t epoch = store_.heartbeat().counters().epoch;
  ASSIGN_OR_RETURN(const Whereabouts found, Look());
  // This follows the look, so the replica has all that another has committed to end the hold.
  if (found.is_restored() || is_withholding_) {
    RETURN_IF_ERROR(catch_up());
  }
  RETURN_IF_ERROR(store_.main().Last()->refusal);
  bool holds = false;
  if (found.is_restored()) {
    remembers_ = remembers_ && !found.needs_admin();
    ASSIGN_OR_RETURN(const bool is_answered, Answer(found.location));
    holds = !is_answered;
  }
  remembers_ = !holds;
  SetWithholding(holds);
  if (holds && !store_.hold().is_held()) {
    engine::Log(engine::Severity::kError, "holding the store", {{"why", kHeldMessage}});
  }
  store_.hold().Set(holds);
  if (!found.recorded && !found.location.empty()) {
    RETURN_IF_ERROR(RecordLocation(store_.engine(), found.location));
  }
  reviewed_epoch_ = epoch;
  return absl::OkStatus();
}

void RestoreHold::SetWithholding(bool withholds) {
  if (std::exchange(is_withholding_, withholds) != withholds) {
    engine::Follower& follower = store_.main().follower();
    withholds ? follower.Withhold() : follower.Release();
  }
}

}  // namespace api::recovery
