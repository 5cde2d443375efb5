// A condition's reason or message is absent, or given and perhaps empty. Records and answers keep
// the difference, as HyperFleet does. In the plain values of statuses/state.h the empty string is
// an absent text, so a given one that is empty has a stand-in there. Pure functions; thread-safe.

#pragma once

#include <string_view>

#include "schemas/codec.h"

namespace projections {

// No text of a record has a NUL.
inline constexpr std::string_view kEmptyText("\0", 1);

// Returns the plain value of a text that was given.
inline std::string_view GivenText(std::string_view text) {
  return text.empty() ? kEmptyText : text;
}

// Returns the plain value of a record's field.
inline std::string_view TextIfGiven(const flatbuffers::String* text) {
  return text == nullptr ? std::string_view() : GivenText(schemas::Text(text));
}

// Undoes GivenText.
inline std::string_view ShownText(std::string_view value) {
  return value == kEmptyText ? std::string_view("") : value;
}

}  // namespace projections
