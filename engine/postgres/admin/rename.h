// Renames the empty streams of a store on Postgres.

#pragma once

#include "engine/postgres/options.h"
#include "engine/record.h"

namespace engine::postgres::inline libhalo {

// Gives each stream the name that `wanted` has for its number, or changes nothing. Fails with
// kFailedPrecondition if such a stream has had a row, a reading role has been granted it, or a
// process that declares it is running. Blocks, and waits up to kSilenceBeforeRenaming for the
// heartbeats of a process that has just stopped.
absl::Status RenameEmptyStreams(Options options, const Catalogue& wanted);

}  // namespace engine::postgres::inline libhalo
