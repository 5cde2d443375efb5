// The records that a recovery writes about itself: the loss, the waiver, the list, and those that
// keep the kill list's version from falling. Each function runs as a Proposer does.

#pragma once

#include <span>

#include "api/control/recovery/plan.h"

namespace api::recovery {

// Returns the fate of the denials of a kept state: `reapplied`, `waived` or `foreign`.
std::string_view FateOfDenials(const Comparison& comparison, const engine::View& view);
inline constexpr std::string_view kReapplied = "reapplied";

// Returns the loss that the comparison has found, if the store has a record of it.
std::optional<projections::Loss> RecordedLoss(const Comparison& comparison,
                                              const projections::Recovery& recovery);

struct LossReport {
  // Without any, the store itself has reported a loss of which no state is left.
  std::span<const Comparison> comparisons;
  engine::Tx audit_tx = engine::Tx::kBeforeFirst;  // Of the audit's newest entry in the store.
  std::string id;
};
// Records one loss for the comparisons that have none, with the entry `history.lost`.
absl::StatusOr<engine::Proposal> ProposeLoss(const LossReport& report,
                                             const engine::DecideContext& context);

// Waives the denials that were lost up to now, or up to `through` if that is later.
absl::StatusOr<engine::Proposal> ProposeWaiver(engine::Timestamp through,
                                               const engine::DecideContext& context);

// Raises the version of the kill list to that of the kept one, or above it if they differ. Call it
// until the proposal is empty.
absl::StatusOr<engine::Proposal> ProposeKillVersion(const engine::View& kept,
                                                    const engine::DecideContext& context);

// Lists these writes. Without any, it notes that the state's list is complete. It does nothing if a
// state that is at least as new has been listed.
absl::StatusOr<engine::Proposal> ProposeListing(const Comparison& comparison,
                                                std::span<const LostWrite> writes,
                                                const engine::DecideContext& context);

}  // namespace api::recovery
