// Keeps budget counters on Postgres. `statements` and `pool` must outlive the result.

#pragma once

#include <memory>

#include "engine/backend/budgets.h"
#include "engine/postgres/pool/lives.h"
#include "engine/postgres/pool/pool.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

std::unique_ptr<Budgets> MakeBudgets(const Statements& statements, Pool& pool, Lives& lives,
                                     Duration request_timeout);

}  // namespace engine::postgres::inline libhalo
