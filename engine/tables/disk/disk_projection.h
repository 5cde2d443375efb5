// The projection of a stream on disk. It folds records into a layer in memory. When that is full,
// it freezes it, has it flushed, and goes on in a new layer above it.

#pragma once

#include "engine/tables/disk/locked_folder.h"
#include "engine/tables/table_projection.h"

namespace engine::inline libhalo {

// Destroying the result flushes its newest rows, unless the folder is temporary. Its images can
// read the disk only while it lives.
std::unique_ptr<ProjectionWithModels> MakeDiskProjection(const TableSpecPtr& table,
                                                         std::uint64_t build, LockedFolder folder);

// Returns a projection in memory, or for a stream on disk one with a temporary folder in
// `directory`.
std::unique_ptr<ProjectionWithModels> MakeTemporaryProjection(const TableSpecPtr& table,
                                                              const std::string& directory);

}  // namespace engine::inline libhalo
