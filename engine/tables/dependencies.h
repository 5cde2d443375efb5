// Turns the facts of a write's footprint into what the database compares for a placed write
// (docs/internals/placed-writes.md).

#pragma once

#include "engine/tables/declarations.h"
#include "engine/write/placing.h"

namespace engine::inline libhalo {

// Returns a hash of the build and its declarations, or 0 if it has no read model. It may block on
// the disk.
std::uint64_t HashOfDeclarations(const Declarations& declared);

// The result must not outlive `declared`. Every write also depends on the stream `lineage`. This
// call may block on the disk, and the result never blocks.
Describe DescribeTables(const Declarations& declared, StreamId lineage);

}  // namespace engine::inline libhalo
