// Creates and checks the tables of `halo.db`, which docs/reference/data-directory.md describes.

#pragma once

#include "engine/sqlite/connection.h"

namespace engine::sqlite::inline libhalo {

// The formats have the same tables. Each keeps out the releases that do not know its number.
inline constexpr int kOldestFormat = 2;  // An open for writing raises it.
inline constexpr int kCurrentFormat = 3;
inline constexpr int kBarrierFormat = 4;     // Engine::RaiseBarrier has been called.
inline constexpr int kRetirementFormat = 5;  // So has Engine::RaiseRetirementBarrier.

// Opens a transaction on an empty file and creates the tables. The caller commits and syncs.
absl::Status BeginNewStore(Connection& connection);

// Gives the file this format in the open transaction, unless it has that or a higher one. Returns
// whether it did.
absl::StatusOr<bool> RaiseFormat(Connection& connection, int format);

// Fails with kFailedPrecondition if the file is of another application or format.
absl::Status CheckFormat(Connection& connection);

// Reads every page. Fails with kDataLoss and SQLite's account of the first damaged one.
absl::Status CheckPages(Connection& connection);

}  // namespace engine::sqlite::inline libhalo
