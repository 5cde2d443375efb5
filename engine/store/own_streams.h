// Store::Open adds four streams to the embedder's: the audit, subscribers' checkpoints, the
// lineage, and the record of unique indexes (engine/tables/unique_indexes.h).

#pragma once

#include "engine/runtime/runtime.h"
#include "engine/store.h"
#include "engine/tables/reserved.h"

namespace engine::inline libhalo {

inline constexpr StreamId kOwnLineageStream{kFirstOwnStream + 2};

// A key is the name of the subscriber's lease.
const StateTable<Checkpoint>& CheckpointTable();

// Makes the audit lane verify the hash chain of Store::AuditLog().
void AddAuditLog(RuntimeSetup& setup);

}  // namespace engine::inline libhalo
