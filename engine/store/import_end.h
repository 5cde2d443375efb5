// An import records where it ended, in a key-value row that commits with its records. The old
// system has done the work for those, and their times say nothing about how long this store has
// had them.

#pragma once

#include "engine/backend/key_value.h"
#include "engine/backend/load.h"
#include "engine/checkpoint.h"

namespace engine::inline libhalo {

// The default is that of a store without an import.
struct ImportEnd {
  // Blocks. Fails as KeyValue::Get does, and with kDataLoss for a row that it cannot parse.
  static absl::StatusOr<ImportEnd> Read(KeyValue& rows, Deadline deadline);
  // Returns its row of KeyValueTable().
  SideRow ToRow() const;

  MergedCheckpoint streams = {};
  Timestamp at = {};  // No imported record is younger, and no other one is older.
};

}  // namespace engine::inline libhalo
