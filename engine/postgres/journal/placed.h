// The placed transaction of the Postgres journal is one call of halo_place
// (docs/internals/placed-writes.md).

#pragma once

#include <memory>

#include "engine/backend/placement.h"
#include "engine/postgres/journal/transaction.h"

namespace engine::postgres::inline libhalo {

// Null unless the server's clock is known and a connection is at hand. Never blocks.
std::unique_ptr<PlacedTransaction> BeginPlacedOn(Pool& pool, const WriteContext& context);

}  // namespace engine::postgres::inline libhalo
