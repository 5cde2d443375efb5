// Finds what the stream of devices does not tell about lost revocations. Never blocks.

#pragma once

#include "api/control/recovery/plan.h"

namespace api::recovery {

// Returns the time of the user's last deprovisioning if the store has lost it.
std::optional<engine::Timestamp> FindLostDeparture(const Comparison& comparison,
                                                   const std::string& user);

// A device's revocation has neither time nor reason, so this takes them from its audit entry, if
// one of `audits` still has that.
void AddFactsFromAudit(std::span<const engine::ViewPtr> audits, std::vector<LostWrite>& writes);

}  // namespace api::recovery
