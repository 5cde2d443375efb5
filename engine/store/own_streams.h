// Store::Open adds four streams to the embedder's: the audit, subscribers' checkpoints, the
// lineage, and the record of unique indexes (engine/tables/unique_indexes.h). A program with a
// release's number gets a fifth (engine/tables/release_table.h).

#pragma once

#include "engine/runtime/runtime.h"
#include "engine/store.h"
#include "engine/tables/declarations.h"
#include "engine/tables/reserved.h"

namespace engine::inline libhalo {

inline constexpr StreamId kOwnLineageStream{kFirstOwnStream + 2};

// A key is the name of the subscriber's lease.
const StateTable<Checkpoint>& CheckpointTable();

// Makes the audit lane verify the hash chain of Store::AuditLog().
void AddAuditLog(RuntimeSetup& setup);

std::vector<Stream> OwnTables(bool has_releases);

// These two add the streams that every store has to those of a program.
absl::StatusOr<Declarations> DeclareWithOwnTables(std::vector<Stream> streams,
                                                  const StoreOptions& options);
Catalogue CatalogueWithOwnLogs(const Declarations& declared);
bool HasReleaseStream(const Catalogue& catalogue);

// Returns the tables of PersonKeys, which the store marks before it writes a key.
std::vector<StreamId> PersonKeysIn(const Declarations& declared);

}  // namespace engine::inline libhalo
