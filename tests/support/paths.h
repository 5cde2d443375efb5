// Paths of the API that many tests request.

#pragma once

namespace support {

inline constexpr char kClusters[] = "/api/hyperfleet/v1/clusters";

}  // namespace support
