// Reads JSON without what must not get into a condition.
//
// Whatever stands under a member whose name sounds like a secret (`password`, `clientSecret`,
// `KUBECONFIG`, ...; the case does not matter) is `***REDACTED***`, and so is everything nested
// deeper than 20. Thread-safe; never blocks.

#pragma once

#include <string_view>

#include "projections/cel/value.h"

namespace projections {

inline constexpr std::string_view kRedacted = "***REDACTED***";
inline constexpr int kMaxRedactionDepth = 20;

// Returns the redacted cel::ValueOfJson of the text, but parses a large object or array only as far
// as somebody looks into it. That work is added to `steps`. Both arguments must outlive the value,
// and only one thread may use it. REQUIRES: the text was validated when it was stored.
cel::Value RedactedJson(std::string_view json, std::size_t& steps);

bool SoundsSecret(std::string_view member);

}  // namespace projections
