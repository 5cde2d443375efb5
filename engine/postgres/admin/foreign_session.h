// Opens sessions on a database other than the store.

#pragma once

#include "engine/backend/sql_session.h"
#include "engine/postgres/options.h"

namespace engine::postgres::inline libhalo {

// Checks the URL as ParseAddress does, without connecting. The connector reads the URL again each
// time, and takes the newest primary. Its sessions prepare nothing, so they work through a pooler.
absl::StatusOr<SqlConnector> ForeignConnector(const Options& options);

}  // namespace engine::postgres::inline libhalo
