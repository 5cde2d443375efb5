// The one reason of an adapter's report that has a meaning for Halo.

#pragma once

namespace projections {

// A report whose conditions are False for this reason waits for something, and is no failure.
inline constexpr char kNotYetReason[] = "NotYet";

}  // namespace projections
