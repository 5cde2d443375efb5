// Finds the fields of a spec that its schema allows but does not list, which are often misspelled
// (docs/fleet/kinds.md). Thread-safe; never blocks.

#pragma once

#include <string>
#include <vector>

#include "api/spec_schema/spec_schema.h"

namespace api {

// Returns up to 20 paths, which start with `spec`. An object may have any field if its schemas list
// no property, or say themselves what other fields may be. A field counts as listed if any
// alternative lists it.
std::vector<std::string> FindUnlistedFields(const SpecSchema& schema, const JsonValue& spec);

}  // namespace api
