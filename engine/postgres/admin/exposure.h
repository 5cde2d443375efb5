// Finds the ways by which users' data can leave Halo's tables: other roles, and Postgres' log. It
// also finds row-level security, with which administrators try to close the first.
//
// One thread, on a connection; every call blocks on the database. None changes anything.

#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/postgres/admin/inspect.h"
#include "engine/postgres/client/connection.h"

namespace engine::postgres::inline libhalo {

// The next three send simple queries only.

// Returns the roles that have on the journal just the rights that `migrate` grants, quoted for SQL.
std::vector<std::string> FindServingRoles(pqxx::transaction_base& work, const std::string& schema);

// Below, a server's role is one of those, that of the session, or `server_role` if it is not empty.

// Names each role that reaches a table and is neither a server's, nor the owner, nor a superuser.
std::vector<Concern> FindOtherRoles(pqxx::transaction_base& work, const std::string& schema,
                                    const std::string& server_role = "");

// Names each server's role to which row-level security applies, the session's own first.
std::vector<Concern> FindRowSecurity(pqxx::transaction_base& work, const std::string& schema,
                                     const std::string& server_role = "");

// Names each setting of this session that makes Postgres log the parameters of statements.
absl::StatusOr<std::vector<Concern>> FindLoggedParameters(Connection& connection,
                                                          Deadline deadline);

// Both log one warning for each concern. The second logs nothing if the database does not answer.
void WarnOf(const std::vector<Concern>& concerns);
void WarnOfLoggedParameters(Connection& connection, Deadline deadline);

}  // namespace engine::postgres::inline libhalo
