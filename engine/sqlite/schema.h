// Creates and checks the tables of `halo.db`, which docs/sqlite.md describes.

#pragma once

#include "engine/sqlite/connection.h"

namespace engine::sqlite {

// Opens a transaction on an empty file and creates the tables. The caller commits and syncs.
absl::Status BeginNewStore(Connection& connection);

// Fails with kFailedPrecondition if the file is of another application or format.
absl::Status CheckFormat(Connection& connection);

// Reads every page. Fails with kDataLoss and SQLite's account of the first damaged one.
absl::Status CheckPages(Connection& connection);

}  // namespace engine::sqlite
