// MemoryBudget divides the memory that clients can make a replica hold
// (docs/operate/sizing.md#memory-for-clients). Each use has a share, so none can starve another.

#pragma once

#include <algorithm>
#include <cstddef>

#include "api/http/request.h"
#include "engine/base/fair_queue.h"

namespace api {

// The budget refuses no request that counts at most this much. The limit on the number of waiting
// requests bounds those, and kills and reads are among them.
inline constexpr std::size_t kSmallRequestBytes = std::size_t{16} << 10;

// All amounts are bytes.
struct MemoryBudget {
  // Large requests that wait for their response share this, and have a reserve for other tenants.
  constexpr std::size_t waiting() const { return total / 8 * 3; }
  // The bodies that workers are parsing share this, and have such a reserve too.
  constexpr std::size_t parsing() const { return total / 8; }
  // Watches that have fallen behind get this for the journal's records.
  constexpr std::size_t backlogs() const { return total / 4; }
  // Returns what is left for the buffers of connections while requests hold `requests`.
  constexpr std::size_t ForConnections(std::size_t requests) const {
    const std::size_t taken = backlogs() + parsing() + engine::ReserveOf(parsing()) + requests;
    return total - std::min(taken, total - total / 8);
  }

  std::size_t total = std::size_t{192} << 20;
};

// Returns the memory that a request takes while it waits. Its body counts twice, because a write
// also keeps what it has parsed.
inline std::size_t BytesHeldBy(const Request& request) {
  std::size_t bytes = 2 * (request.target().size() + request.body().size()) +
                      request.query_parameters().size() * sizeof(QueryParameter);
  for (const HeaderField& field : request.headers()) {
    bytes += sizeof(field) + field.name.size() + field.value.size();
  }
  return bytes;
}

}  // namespace api
