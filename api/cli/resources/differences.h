// Compares two JSON values field by field. Thread-safe. Only MaskOfResource and
// MaskedDifferences block, while they read a kind's schema.

#pragma once

#include <ostream>

#include "api/cli/resources/resource_client.h"

namespace api::cli::resources {

// Returns an object for each field that differs, sorted by `path`. It has `before` and `after`
// unless the field is absent there. Lists of different lengths are one field. The masks
// (schemas/mask.h) say how the values are shown.
JsonArray DifferencesOf(const JsonValue& before, const JsonValue& after,
                        const JsonValue& mask_before = nullptr,
                        const JsonValue& mask_after = nullptr);

// Returns the mask (schemas/mask.h) of a resource of this kind, or of its WritablePart.
JsonValue MaskOfResource(ResourceClient& client, std::string_view kind, const JsonValue& resource,
                         const MaskFlags& flags);

// Compares two states of a resource, and then masks the values. A difference has `hidden` if its
// values look the same afterwards.
JsonArray MaskedDifferences(ResourceClient& client, std::string_view kind, const JsonValue& before,
                            const JsonValue& after, const MaskFlags& flags);

// Returns the words that follow a difference if it is `hidden`, or else nothing.
const char* HiddenNote(const JsonValue& difference);

// Returns `before` or `after` of a difference as printable JSON, or nothing if it is absent.
std::string SideOf(const JsonValue& difference, std::string_view side);

// Prints a line with `-` for each value before, and one with `+` for each value after.
void PrintDifferenceLines(const JsonArray& differences, std::ostream& out);

}  // namespace api::cli::resources
