// Words the warnings of `halo kinds apply` that the server's dry run cannot give. Thread-safe;
// never blocks.

#pragma once

#include <string>
#include <vector>

#include "api/common/json.h"

namespace api::cli::kinds {

struct PlannedChange {
  const JsonValue& preview;  // The answer of the dry run.
  std::size_t resources = 0;
  // The dry run had to leave out these references, because their target kinds do not exist yet.
  JsonArray omitted_references = {};
};

// Returns the server's warnings about the definition, and then these.
std::vector<std::string> WarningsOf(const PlannedChange& change);

}  // namespace api::cli::kinds
