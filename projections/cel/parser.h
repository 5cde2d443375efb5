// Parse: the text of a CEL expression into what can be evaluated.
//
// What of CEL there is, and what is left out: docs/cel.md. Names that mean nothing,
// functions that do not exist and wrong numbers of arguments are refused here, so that nothing but
// values can make an expression fail later.
//
// Thread-safe; never blocks.

#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "projections/cel/expression.h"

namespace projections::cel {

inline constexpr std::size_t kMaxSourceBytes = 16'384;
// How deep expressions may stand in each other.
inline constexpr std::size_t kMaxExpressionDepth = 100;
// All constant patterns of an expression share this much memory.
inline constexpr std::size_t kMaxPatternMemory = std::size_t{16} << 20;

// `variables` are the names that have values, in the order of their slots. Fails with
// kInvalidArgument: what is wrong, and at which byte.
absl::StatusOr<Expression> Parse(std::string_view source,
                                 const std::vector<std::string>& variables);

// `index` is the variable's position among the names given to Parse.
bool UsesVariable(const Expression& expression, std::size_t index);

// Returns about how many bytes the expression can hold. A constant pattern counts 32 KiB or more.
std::size_t MemoryOf(const Expression& expression);

}  // namespace projections::cel
