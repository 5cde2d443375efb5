// The records that a recovery writes about itself: the loss, the waiver, the list, and those that
// keep the kill list's version from falling. Each function runs as a Proposer does.

#pragma once

#include <span>

#include "api/control/recovery/orders.h"
#include "api/control/recovery/plan.h"

namespace api::recovery {

// Returns the fate of the denials of a kept state: `reapplied`, `waived` or `foreign`.
std::string_view FateOfDenials(const Comparison& comparison, const engine::View& view);
inline constexpr std::string_view kReapplied = "reapplied";

// Whether a listed write may come from another store, which an admin has left for this one.
bool IsForeignWrite(const projections::LostWrite& write, std::span<const projections::Loss> losses);

// Returns how far an earlier recovery has dealt with the kept history.
projections::LostBranch FindRecoveredPart(const Comparison& comparison, const engine::View& view);

// Without `comparison` and `audit`, the store itself has reported a loss of which no state is left.
struct LossReport {
  const Comparison* comparison = nullptr;
  engine::ViewPtr audit;  // A state of the audit lane that the store has lost, or null.
  engine::ViewPtr audit_now;
};
// Records the loss with the entry `history.lost`, unless another replica has done so.
absl::StatusOr<engine::Proposal> ProposeLoss(const LossReport& report,
                                             const engine::DecideContext& context);

// Waives the denials of these states, and all others that were lost up to now.
absl::StatusOr<engine::Proposal> ProposeWaiver(std::span<const Comparison> comparisons,
                                               const Order& order,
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
