// Chooses the role that a migration acts as, and that therefore owns what the migration creates.
//
// A login can be a short-lived member of a lasting role. If the login owned the tables, its
// successor could not migrate them, and the login could not be dropped.
//
// One thread, in the migration's transaction; every call blocks, and sends simple queries only.

#pragma once

#include <optional>
#include <string>

#include "engine/postgres/client/pqxx_shim.h"

namespace engine::postgres::inline libhalo {

// Returns the owner of the schema's store, if the session may act as that role, and if that role
// can migrate the store.
std::optional<std::string> OwnerOfStore(pqxx::transaction_base& work, const std::string& schema);

// Returns the one role from which the session inherits its right to create in the schema. Returns
// nothing for an administrator, and never a role whose rights `server_role` has.
std::optional<std::string> OwnerForNewStore(pqxx::transaction_base& work, const std::string& schema,
                                            const std::string& server_role);

}  // namespace engine::postgres::inline libhalo
