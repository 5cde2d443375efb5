// Applies a schema's defaults as Kubernetes does. Thread-safe; never blocks.

#pragma once

#include "api/spec_schema/shape.h"

namespace api {

// A record has no room for more.
inline constexpr std::size_t kMaxDefaultBytes = std::size_t{1} << 20;

// Gives missing members their defaults. A null that is not allowed gets the default too; without
// one, such a member is removed. Returns false, with `value` partly filled, if the defaults need
// more than `bytes` or nest deeper than a request may.
bool FillDefaults(const Shape& shape, JsonValue& value, WorkBudget& bytes);

}  // namespace api
