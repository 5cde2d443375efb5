// Accessors for the records that projections fold.

#pragma once

#include <string>

#include "engine/journal.h"
#include "schemas/codec.h"

namespace projections {

inline bool IsTombstone(const engine::Record& record) {
  return (record.flags & engine::RecordFlag::kTombstone) != 0;
}

// A copy of a string field; empty when the field is absent.
inline std::string TextOf(const flatbuffers::String* text) {
  return std::string(schemas::Text(text));
}

}  // namespace projections
