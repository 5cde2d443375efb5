// Rows: what statements answer, as the engine's types.
//
// Thread-safe; never blocks.

#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "engine/postgres/client/params.h"
#include "engine/postgres/client/result.h"

namespace engine::postgres::inline libhalo {

// More rows than fit a page of bytes by the page's own count, so bytes always decide.
inline constexpr std::int64_t kNewsRowLimit = static_cast<std::int64_t>(kNewsPageBytes / 128) + 1;

Params CursorParams(const Cursors& after);  // The streams and the positions.
Params NewsParams(const Cursors& after, std::int64_t rows, std::int64_t bytes);
Params AllNewsParams(const Cursors& after);  // For one whole page.

// Who answered. Fails with kUnavailable for a standby, whose answer counts for nothing, and when
// the journal's table is gone.
absl::StatusOr<Origin> OriginOf(const Result& result, int first_column);

// A floor in four columns from `first_column` on: position, digest, rows, sum.
Floor FloorAt(const Result& result, int row, int first_column);

// The rows of `news`, `rows` or `catch_up`, ascending by stream and position.
std::vector<Record> NewsRows(const Result& result);

// Whether `small_rows` or `catch_up` has left out a record.
bool LacksRecords(const Result& result);

// `news` cut to whole transactions.
absl::StatusOr<News> NewsOf(const Cursors& after, const Result& result);

struct AllTails {
  std::vector<StreamTail> tails;  // Of the catalogue's streams, ascending.
  Tx last_tx = Tx::kBeforeFirst;  // Of all streams, also those of a newer catalogue.
  Timestamp last_at;              // The latest time of a row.
  Timestamp clock;                // As the database has it.
  Origin origin;
  Timestamp server_start;  // This and the next make up the origin.
  std::int32_t journal_oid = 0;
  std::vector<StreamTail> unknown_tails;  // Of the streams that only a newer release knows.
};
// Returns the state that has these ends, and nothing else yet.
LockedState StateOf(const AllTails& ends);
Params TailsParams(const Catalogue& catalogue);
// Fails with kUnavailable as OriginOf does, and with kFailedPrecondition when a stream of the
// catalogue has no row any more.
absl::StatusOr<AllTails> TailsOf(const Catalogue& catalogue, const Result& result);

// The rows of a transaction as parameters of `insert`.
Params InsertParams(std::span<const Record> rows);

Params AnswersParams(const std::vector<std::string>& keys);
std::vector<KeptAnswer> AnswersOf(const Result& result);
// The answers of a transaction as parameters of `keep`.
Params KeepParams(std::span<const KeptAnswer> answers);

// A row of `COPY (...) TO STDOUT (FORMAT binary)` with the columns from kPosition on, without
// framing. Fails with kDataLoss.
absl::StatusOr<Record> CopiedRow(StreamId stream, std::string_view bytes);

}  // namespace engine::postgres::inline libhalo
