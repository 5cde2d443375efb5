// Reads and writes the tables of the journal inside the caller's transaction.

#pragma once

#include <span>
#include <vector>

#include "engine/backend/append_check.h"
#include "engine/backend/stream_renaming.h"
#include "engine/sqlite/connection.h"

namespace engine::sqlite::inline libhalo {

absl::StatusOr<Catalogue> ReadCatalogue(Connection& connection);

// Adds the missing streams, and returns them with those that only the store knows. Fails with
// kFailedPrecondition if a stream has another name or number there.
absl::StatusOr<Catalogue> MergeCatalogue(Connection& connection, const Catalogue& wanted);
// Gives each stream the name that `wanted` has for its number. Fails with kFailedPrecondition if
// such a stream has had a row. Roll the transaction back then.
absl::StatusOr<std::vector<StreamRenaming>> RenameEmptyStreams(Connection& connection,
                                                               const Catalogue& wanted);

absl::StatusOr<std::vector<StreamTail>> ReadTails(Connection& connection,
                                                  const Catalogue& catalogue);
absl::StatusOr<Floor> ReadFloor(Connection& connection, StreamId stream);
absl::Status WriteFloor(Connection& connection, StreamId stream, const Floor& floor);

absl::Status Insert(Connection& connection, const Appending& appending);
absl::StatusOr<std::vector<KeptAnswer>> ReadAnswers(Connection& connection,
                                                    std::span<const std::string> keys);

// Removes the step's rows and returns the new floor.
absl::StatusOr<Floor> ApplyCompaction(Connection& connection, const CompactionStep& step);

}  // namespace engine::sqlite::inline libhalo
