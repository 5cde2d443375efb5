// Keeps budget counters in maps. `clock` must outlive the result.

#pragma once

#include <memory>

#include "engine/backend/budgets.h"

namespace engine::memory::inline libhalo {

std::unique_ptr<Budgets> MakeBudgets(const Clock& clock);

}  // namespace engine::memory::inline libhalo
