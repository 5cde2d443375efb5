// StreamReader reads the rows of one stream in batches, inside the caller's transaction.

#pragma once

#include <vector>

#include "engine/backend/journal.h"
#include "engine/sqlite/connection.h"

namespace engine::sqlite::inline libhalo {

struct StreamReader {
  // Appends the next rows to `rows`, at most `limit` and about 1 MiB of them. At a damaged or
  // missing row it fails with kDataLoss, which names the position, and keeps the rows before it.
  absl::Status Read(std::vector<Record>& rows, std::size_t limit = 1024);
  bool IsDone() const { return after >= tail.position; }

  Connection& connection;
  const StreamTail& tail;
  Position after = Position::kBeforeFirst;
  bool checks_sums = true;
};

// Returns what a row adds to the fingerprint of its journal.
inline std::uint64_t FingerprintOf(const Record& row) {
  return Raw(CombineHashes(row.digest, row.checksum));
}

// Checks every page, row, digest and floor, and returns the fingerprint of the journal.
absl::StatusOr<std::uint64_t> VerifyStore(Connection& connection);

}  // namespace engine::sqlite::inline libhalo
