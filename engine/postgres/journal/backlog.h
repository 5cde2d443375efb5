// Journal::ReadBacklog on Postgres. The stream that is furthest behind arrives by binary COPY and
// is handed on slice by slice; one page of the other streams is read first and merged in.

#pragma once

#include "engine/backend/journal.h"
#include "engine/postgres/client/connection.h"
#include "engine/postgres/pool/incarnation.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

// Below this many rows of one stream, a page of news is quicker than the round trips of a COPY.
inline constexpr std::int64_t kBacklogRows = 1000;

// Blocks. After an error the connection is in a transaction; close it.
absl::Status ReadBacklogOn(const Source& source, const Catalogue& catalogue, const Cursors& after,
                           const NewsSink& sink);

}  // namespace engine::postgres::inline libhalo
