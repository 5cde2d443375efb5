// The optimistic transaction of the Postgres journal is one call of halo_append, which writes
// nothing unless the guess holds under the lock. docs/internals/journal.md explains why that is
// safe.

#pragma once

#include <memory>

#include "engine/backend/journal.h"
#include "engine/postgres/journal/transaction.h"

namespace engine::postgres::inline libhalo {

// Null unless there is a guess and a connection with the routines is at hand. Never blocks.
std::unique_ptr<OptimisticTransaction> BeginOptimisticOn(Pool& pool, const WriteContext& context);

}  // namespace engine::postgres::inline libhalo
