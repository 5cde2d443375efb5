// The head mark records outside `halo.db` where the streams ended, so that a start notices a
// restored copy or a lost write-ahead log. SQLite itself notices neither.
//
// It is the file `streams`, whose version also keeps releases of format 1 out of the directory.
// It is written after each commit and not synced, so it can lag but is never ahead.

#pragma once

#include "engine/backend/journal.h"
#include "engine/sqlite/connection.h"
#include "engine/sqlite/directory.h"

namespace engine::sqlite::inline libhalo {

std::string EncodeMark(std::span<const StreamTail> tails);

// Writes an empty mark, and returns its file for updates in place.
absl::StatusOr<Fd> OpenMark(const Directory& directory, std::size_t streams);

// Returns no cursors if the mark is missing or torn.
Cursors ReadMark(const Directory& directory);

// Reports each stream that lacks its marked row as a changed history. Fails with kDataLoss instead
// if no restore explains that: the file is damaged, or it came with a write-ahead log. Returns
// the number of such streams.
absl::StatusOr<std::uint64_t> CheckMark(const Directory& directory, const Cursors& mark,
                                        Connection& connection);

}  // namespace engine::sqlite::inline libhalo
