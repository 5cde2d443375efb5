// Creates and checks the tables of `halo.db`, which docs/operate/sqlite.md describes.

#pragma once

#include "engine/sqlite/connection.h"

namespace engine::inline halo::sqlite {

// Opens a transaction on an empty file and creates the tables. The caller commits and syncs.
absl::Status BeginNewStore(Connection& connection, std::uint32_t required_level);

// The number of the format holds Engine::required_level, because every release checks it. A write
// belongs to the open transaction, and fails with kInvalidArgument for a level without a format.
absl::StatusOr<std::uint32_t> ReadRequiredLevel(Connection& connection);
absl::Status WriteRequiredLevel(Connection& connection, std::uint32_t level);

// Fails with kFailedPrecondition if the file is of another application or format.
absl::Status CheckFormat(Connection& connection);

// Reads every page. Fails with kDataLoss and SQLite's account of the first damaged one.
absl::Status CheckPages(Connection& connection);

}  // namespace engine::inline halo::sqlite
