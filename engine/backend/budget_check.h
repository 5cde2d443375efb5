// The rules that all backends of engine/backend/budgets.h share. Thread-safe; never blocks.

#pragma once

#include "engine/backend/budgets.h"

namespace engine::inline libhalo {

// Checks the batch, merges the increments of each bucket, and sorts them into the order in which
// every replica locks them.
absl::Status PrepareBudgetBatch(BudgetBatch& batch);

absl::Status CheckReservation(const BudgetReservation& reservation);

// Returns the result of Reserve, given what Read found for the reservation's counters.
std::vector<std::size_t> RefusingCounters(const BudgetReservation& reservation,
                                          std::vector<BudgetCounters> found);

// Returns the last key that the range selects. The first is `range.key`.
std::string_view LastKeyOf(const BudgetRange& range);

}  // namespace engine::inline libhalo
