// Loads an empty database in one SQL transaction that holds the journal's lock.

#pragma once

#include "engine/backend/load.h"
#include "engine/postgres/options.h"

namespace engine::postgres::inline libhalo {

// It needs only the privileges of a server. Fails as Open does, with kNotFound if a table that it
// fills is missing, and with TargetNotEmptyError.
absl::StatusOr<std::unique_ptr<Loader>> BeginLoad(const Catalogue& catalogue, Options options);

}  // namespace engine::postgres::inline libhalo
