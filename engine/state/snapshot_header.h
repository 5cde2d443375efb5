// Says at which transaction a snapshot was taken, and where each of its streams stood.

#pragma once

#include <cstdint>
#include <vector>

#include "engine/backend/journal.h"

namespace engine::inline libhalo {

// One stream in a snapshot: where its projection stood, and what it must come to again.
struct SavedStream {
  StreamCursor cursor;
  Tx tx = Tx::kBeforeFirst;        // Of the row at the cursor.
  Timestamp at;                    // Likewise.
  std::uint32_t fold_version = 0;  // As ProjectionImage::SavedVersion returns it.
  std::uint64_t state_digest = 0;
  friend bool operator==(const SavedStream&, const SavedStream&) = default;
};

struct SnapshotHeader {
  Tx tx = Tx::kBeforeFirst;          // The cut: everything up to it, nothing behind it.
  std::vector<SavedStream> streams;  // Ascending by stream.
};

}  // namespace engine::inline libhalo
