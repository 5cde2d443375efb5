// Finds functions and macros by name, for the parser. Thread-safe; never blocks.

#pragma once

#include <string_view>
#include <vector>

#include "projections/cel/expression.h"
#include "projections/cel/library.h"

namespace projections::cel {

struct Macro {
  std::string_view name;
  Fold fold;
  std::size_t min_variables;
  std::size_t max_variables;
};

// These return null for an unknown name. The name of a method starts with a dot.
const std::vector<Overload>* FindFunction(std::string_view name);
const Macro* FindMacro(std::string_view name);

// A transform has a body that makes values, and may have a filter before it.
inline bool IsTransform(Fold fold) {
  return fold == Fold::kMap || fold == Fold::kMapValues || fold == Fold::kMapEntries;
}

}  // namespace projections::cel
