// Reads a whole database in one read-only snapshot, while servers may go on writing. Blocks.

#pragma once

#include "engine/backend/load.h"
#include "engine/postgres/options.h"

namespace engine::postgres::inline libhalo {

// What a dump does not hold.
struct DumpRemarks {
  std::int64_t live_replicas = 0;
  std::int64_t skipped_rows = 0;  // The rows of `skipped_table`, unless that is null.
};

// Gives `sink` the journal and the side tables. Fails with kFailedPrecondition if the schema is
// missing or newer than this release, or if a stream with records is not `known`.
absl::StatusOr<DumpRemarks> DumpDatabase(const Catalogue& known, const Options& options,
                                         const char* skipped_table, LoadSink& sink);

}  // namespace engine::postgres::inline libhalo
