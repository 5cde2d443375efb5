// Names the lease of `halo adapter run`. Thread-safe; never blocks.

#pragma once

#include <string>

namespace api {

// A request names its adapter in this header, percent-encoded, so that it finds the adapter's
// leases with any credential that may report as that adapter.
inline constexpr char kAdapterHeader[] = "X-Halo-Adapter";

// Returns the name of the lease that the runners of one adapter and kind share.
std::string RunnerLeaseName(const std::string& adapter, const std::string& plural);

}  // namespace api
