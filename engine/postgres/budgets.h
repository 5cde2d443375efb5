// Keeps budget counters on Postgres. `statements` and `pool` must outlive the result.

#pragma once

#include <memory>

#include "engine/budgets.h"
#include "engine/postgres/lives.h"
#include "engine/postgres/pool.h"
#include "engine/postgres/statements.h"

namespace engine::postgres::inline libhalo {

std::unique_ptr<Budgets> MakeBudgets(const Statements& statements, Pool& pool, Lives& lives,
                                     Duration request_timeout);

}  // namespace engine::postgres::inline libhalo
