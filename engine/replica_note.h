// Releases up to 0.4.0 have room only for streams in a heartbeat. They tell a replica's host and
// leases as a note: text in elements whose stream numbers no catalogue has
// (docs/reference/tables.md).

#pragma once

#include <vector>

#include "engine/presence.h"

namespace engine::inline halo {

// Adds nothing if the replica has no host.
void AppendNoteOf(const Replica& replica, std::vector<FoldedStream>& elements);

// Moves the note from the replica's streams to its host and leases.
void TakeNote(Replica& replica);

}  // namespace engine::inline halo
