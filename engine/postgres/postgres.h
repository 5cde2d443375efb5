// The Postgres backend: every seam in SQL, for any number of processes over one database.
//
// Needs Postgres 14 or newer, a role with DML rights on our tables (migrate.h grants them) and
// default server settings; works through a pooler in transaction mode. The tables: docs/tables.md.
// Why the order holds: docs/journal.md.

#pragma once

#include <functional>
#include <memory>

#include <absl/status/statusor.h>

#include "engine/backend/engine.h"
#include "engine/postgres/client/stats.h"
#include "engine/postgres/options.h"

namespace engine::postgres::inline libhalo {

// Connects, checks that the schema is one that this binary can work with, and inserts the streams
// of the catalogue that the store lacks. Blocks, for connect_attempts * connect_interval at most
// when there is no database.
//
// Fails with
//   kInvalidArgument     the options or the URL
//   kUnavailable         no database, a refused login, or only a standby
//   kPermissionDenied    the role lacks rights on our tables
//   kFailedPrecondition  the schema is behind (see migrate.h) or ahead, a stream of the
//                        catalogue has another number there, the server cannot keep what we
//                        promise (server_facts.h), `direct_url` leads to another database, the
//                        tables are outside the search path, or two hosts are primaries and neither
//                        has a higher timeline
absl::StatusOr<std::unique_ptr<Engine>> Open(Catalogue catalogue, const Options& options);

// Gets the stored streams that the role can read, and returns the catalogue for them.
using CatalogueChooser = std::function<absl::StatusOr<Catalogue>(Catalogue stored)>;

// Works as Open for a role that may write. It also accepts a role that may only select from the
// tables, or only read some streams (GrantReading in migrate.h). The catalogue then has just the
// stored streams that the role can read, and a call that needs more fails with kPermissionDenied.
// Fails as Open and `choose` do.
absl::StatusOr<std::unique_ptr<Engine>> OpenForReading(const CatalogueChooser& choose,
                                                       const Options& options);

// Whether the store may have streams that the catalogue lacks because of the role's rights. Returns
// false for another backend. Never blocks.
bool SeesOnlySomeStreams(const Engine& engine);

}  // namespace engine::postgres::inline libhalo
