// Keeps budget counters in `halo.db`. The arguments must outlive the result.

#pragma once

#include <memory>

#include "engine/backend/budgets.h"
#include "engine/sqlite/database.h"

namespace engine::sqlite::inline libhalo {

std::unique_ptr<Budgets> MakeBudgets(Database& database, const Clock& clock);

}  // namespace engine::sqlite::inline libhalo
