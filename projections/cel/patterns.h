// Compiles patterns in RE2's syntax within a budget. Thread-safe; never blocks.

#pragma once

#include <memory>
#include <string>

#include "projections/cel/expression.h"

namespace projections::cel {

inline constexpr std::size_t kPatternBytesPerStep = 16;

// Charges, as overhead, for the memory that compiling and the caches of matching can take.
// Fails with kInvalidArgument if the pattern is wrong or needs over 2 MiB.
absl::StatusOr<std::shared_ptr<const re2::RE2>> CompilePattern(const std::string& pattern,
                                                               Budget& budget);

}  // namespace projections::cel
