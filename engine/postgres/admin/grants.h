// Sets the rights on the tables and routines during a migration.
//
// One thread, in the migration's transaction; every call blocks, and sends simple queries only.

#pragma once

#include <set>
#include <string>

#include <absl/status/status.h>

#include "engine/postgres/client/pqxx_shim.h"

namespace engine::postgres::inline libhalo {

using ObjectNames = std::set<std::string>;

// Returns the tables and routines of the schema whose names begin with `halo_`.
ObjectNames ListObjects(pqxx::transaction_base& work, const std::string& schema);

// Revokes all rights but the owner's on the objects that `before` lacks. Postgres gave them at
// their creation, by default privileges or to PUBLIC. The roles that serve the store already
// (exposure.h) then get what a server needs on those objects.
void ResetRightsOfNewObjects(pqxx::transaction_base& work, const std::string& schema,
                             const ObjectNames& before);

// Gives `role` what a server needs (rights.h). Fails with kInvalidArgument if it does not exist.
absl::Status GrantToServer(pqxx::transaction_base& work, const std::string& schema,
                           const std::string& role);

}  // namespace engine::postgres::inline libhalo
