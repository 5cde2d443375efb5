// Compares two JSON values field by field. Thread-safe; never blocks.

#pragma once

#include <ostream>

#include "api/common/json.h"
#include "schemas/mask.h"

namespace api::cli::resources {

// Returns an object for each field that differs, sorted by `path`. It has `before` and `after`
// unless the field is absent there. Lists of different lengths are one field.
// With `words`, the values are masked after they were compared.
JsonArray DifferencesOf(const JsonValue& before, const JsonValue& after,
                        const schemas::SensitiveWords& words = {});

// Returns `before` or `after` of a difference as printable JSON, or nothing if it is absent.
std::string SideOf(const JsonValue& difference, std::string_view side);

// Prints a line with `-` for each value before, and one with `+` for each value after.
void PrintDifferenceLines(const JsonArray& differences, std::ostream& out);

}  // namespace api::cli::resources
