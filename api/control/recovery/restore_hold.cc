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

absl::Status AuditConfirmation(Store& store, const engine::AuditDraft& entry) {
  const auto propose = [&entry](const engine::DecideContext& /*context*/) {
    return engine::Proposal{
        .records = {}, .audit = entry, .handling = {.outlives_audit = true, .audits_alone = true}};
  };
  absl::Status audited = Commit(store.committer(), propose, StepDeadline());
  // A damaged audit must not hold the store for good.
  if (engine::ReasonOf(audited) != engine::Reason::kAuditUnavailable) {
    return audited;
  }
  engine::Log(engine::Severity::kWarning, "confirmed the restore without an audit entry",
              {{"actor", entry.actor}});
  return absl::OkStatus();
}

RestoreHold::RestoreHold(Store& store)
    : store_(store), vouching_(store.runtime(), engine::StoreUser::kServer) {
  SetWithholding(state() == engine::HistoryState::kUnknown);
}

// The server keeps its losses in the journal, until a person has closed them.
engine::HistoryState RestoreHold::state() const {
  if (GUARD_AGAINST("recovery.holds-restore",
                    vouching_.verdict().witness == engine::Witness::kNobody)) {
    return engine::HistoryState::kUnknown;
  }
  const engine::ViewPtr view = store_.main().follower().ViewForWriters();
  return KeptImage<projections::Recovery>(*view).IsOpen() ? engine::HistoryState::kKnownLoss
                                                          : engine::HistoryState::kWhole;
}

absl::Status RestoreHold::AuditOrder() {
  ASSIGN_OR_RETURN(const auto order, FindOrder(store_.engine(), OrderKind::kConfirm));
  if (!order) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(
      AuditConfirmation(store_, {.actor = kRecoveryActor,
                                 .action = "recovery.confirm",
                                 .details = {{"user", order->user}, {"reason", order->reason}}}));
  return RemoveOrder(store_.engine(), OrderKind::kConfirm);
}

absl::Status RestoreHold::ReviewIfDue(absl::FunctionRef<absl::Status()> recover) {
  if (!vouching_.IsDue() && !is_unfinished_) {
    return absl::OkStatus();
  }
  is_unfinished_ = true;
  RETURN_IF_ERROR(vouching_.Review(recover));
  if (vouching_.verdict().witness == engine::Witness::kPerson) {
    RETURN_IF_ERROR(AuditOrder());
  }
  const engine::HistoryState now = state();
  SetWithholding(now == engine::HistoryState::kUnknown);
  vouching_.Tell(now);
  store_.hold().Set(is_withholding_);
  is_unfinished_ = false;
  return absl::OkStatus();
}

void RestoreHold::SetWithholding(bool withholds) {
  if (std::exchange(is_withholding_, withholds) != withholds) {
    engine::Follower& follower = store_.main().follower();
    withholds ? follower.Withhold() : follower.Release();
  }
}

}  // namespace api::recovery
