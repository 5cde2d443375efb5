// What the operators and functions of expressions do.
//
// All fail with kInvalidArgument: the values are of kinds that the function does not take, or out
// of its range. Pure functions; thread-safe, never block.

#pragma once

#include <cstddef>

#include <absl/status/statusor.h>

#include "projections/cel/expression.h"

namespace projections::cel {

// Of the JSON that toJson() makes.
inline constexpr std::size_t kMaxJsonBytes = std::size_t{1} << 20;

// + - * / % and the sign.
absl::StatusOr<Value> Arithmetic(Function function, const Value& a, const Value& b);
absl::StatusOr<Value> Negate(const Value& a);

// A unary operator ignores `b`.
absl::StatusOr<Value> ApplyOperator(Function function, const Value& a, const Value& b,
                                    Budget& budget);

// A member of a map, or an element of a list. Null: it has none of that name or number.
absl::StatusOr<const Value*> Part(const Value& of, const Value& key);

}  // namespace projections::cel
