// Accessors for the records that projections fold.

#pragma once

#include <string>

#include "schemas/codec.h"

namespace projections {

// A copy of a string field; empty when the field is absent.
inline std::string TextOf(const flatbuffers::String* text) {
  return std::string(schemas::Text(text));
}

}  // namespace projections
