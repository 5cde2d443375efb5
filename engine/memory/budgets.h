// Keeps budget counters in maps. `clock` must outlive the result.

#pragma once

#include <memory>

#include "engine/budgets.h"

namespace engine::inline halo::memory {

std::unique_ptr<Budgets> MakeBudgets(const Clock& clock);

}  // namespace engine::inline halo::memory
