// ScanOn reads whole streams fast: binary COPY, parsed straight into records.

#pragma once

#include "engine/backend/journal.h"
#include "engine/postgres/client/connection.h"
#include "engine/postgres/sql/rows.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

// Hands the rows of all asked streams to `sink`, a stream after another, from one snapshot. On an
// error the connection may be in the middle of something: close it.
absl::Status ScanOn(Connection& connection, const Statements& statements,
                    const Catalogue& catalogue, const ScanOptions& options, const RowSink& sink,
                    Deadline deadline);

// The two parts of a scan. BeginScan opens a read-only transaction and returns the ends of its cut.
absl::StatusOr<AllTails> BeginScan(Connection& connection, const Statements& statements,
                                   const Catalogue& catalogue, Deadline deadline);

struct CopyRange {
  StreamCursor after;
  std::optional<Tx> through = {};
  std::optional<Position> last = {};
};
// `sink` never gets an empty slice.
absl::Status CopyRows(Connection& connection, const Statements& statements, const CopyRange& range,
                      const RowSink& sink, Deadline deadline);

}  // namespace engine::postgres::inline libhalo
