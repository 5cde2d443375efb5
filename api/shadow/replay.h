// Sends a job to both of its targets, prices the calls and writes the pair. Thread-safe.

#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "api/shadow/plan.h"
#include "api/shadow/store.h"

namespace api::shadow {

struct Side {
  int status = 0;  // Zero if no whole response arrived.
  std::int64_t latency_ms = 0;
  Usage usage = {};
  std::int64_t cost = 0;
  std::string response = {};  // Compact JSON, or empty.
  std::string error = {};
};

struct Sides {
  Side control;
  Side candidate;
};

// Makes both calls at once. Blocks for at most 11 minutes, or for a second after `stop` is set.
Sides Replay(const Plan& plan, const UpstreamHeaders& credentials, const std::atomic<bool>& stop);

// The row of the result is not sealed.
ShadowPair MakePair(const std::string& id, engine::Timestamp time, const Plan& plan,
                    const Sides& sides);

}  // namespace api::shadow
