// Migrate brings the database to the schema of this binary.

#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/postgres/options.h"

namespace engine::postgres::inline libhalo {

// Applies all pending migrations in one transaction, under a lock of the migrations' own: one of
// several runners does the work, the others wait for it and find nothing to do. A table that a
// long reader or writer keeps is tried again and again, with pauses, and so is a database that
// went away. Works through a pooler. Returns the names of what it applied, none when there was
// nothing. A process that ends midway leaves nothing behind. It reports what it applied only once
// the synchronous standbys have that. It also restores each routine that somebody has altered or
// dropped, unless the schema is newer than this binary's, and logs a warning for it.
//
// Tables are made in the first schema of the search path, unless a later one has them already.
// They belong to the role that the URL's options name, or else to the login or its lasting role.
// Default privileges do not apply to the tables and routines that it makes. A role in `grant_to`
// gets what a serving process needs: to read and append, no DDL. The roles of earlier runs get that
// on what is new. It logs a warning for each other role that can reach the tables. Blocks.
//
// Fails with
//   kInvalidArgument     the options or the URL, a role that does not exist
//   kUnavailable         no database
//   kDeadlineExceeded    another runner, or whoever uses the tables, took too long
//   kFailedPrecondition  the database has other migrations under our numbers, a statement took
//                        longer than it may, or the tables are outside the search path
// and with the meaning of the server's error; nothing was changed then.
absl::StatusOr<std::vector<std::string>> Migrate(const Options& options,
                                                 const std::string& grant_to = "");

// As Migrate, but it uses the first schema of the search path that the role may use, and ignores
// the stores in others. It makes the store there, or finds it on a repeat. It fails with
// kFailedPrecondition if it finds a store that `grant_to` cannot use yet.
absl::StatusOr<std::vector<std::string>> MigrateNewStore(const Options& options,
                                                         const std::string& grant_to = "");

// Lets `role` read the streams with these names through the commands of `halo journal`, together
// with their writes' metadata. The role gets no right to write, or to read anything else. The
// streams replace those of an earlier call, so a call without streams revokes the right. It first
// migrates the store, but makes none. Blocks.
//
// Fails as Migrate does, and with kInvalidArgument for a stream that the store lacks or that holds
// persons' keys. Nothing was changed then.
absl::Status GrantReading(const Options& options, const std::string& role,
                          const std::vector<std::string>& streams);

}  // namespace engine::postgres::inline libhalo
