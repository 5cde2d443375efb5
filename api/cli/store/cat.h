// `halo journal cat` and `tail` on a store or a server. One thread; blocks.

#pragma once

#include "api/cli/core/client.h"
#include "api/cli/store/commands.h"

namespace api::cli {

struct RecordsFlags : CatFlags {
  ServerFlags server = {};
};

// JournalCat calls this for `--in-order`.
absl::Status CatInOrder(const CatFlags& flags, std::ostream& out);

// Runs JournalCat if a store is named. Otherwise it prints the same lines from the server.
absl::Status PrintRecords(const RecordsFlags& flags, Format format, std::ostream& out);

}  // namespace api::cli
