// Sends a job to both of its targets, prices the calls and writes the pair. Thread-safe.

#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "api/shadow/plan.h"
#include "engine/shadow_store.h"

namespace api::shadow {

// These convert between dollars and the billionths of a dollar that all amounts are kept in.
std::int64_t NanoUsd(double usd);
double Usd(std::int64_t amount);

// Prices are in dollars for a million tokens.
struct Prices {
  double input = 3;
  double output = 15;

  std::int64_t Cost(double input_tokens, double output_tokens) const;
  // Estimates the cost of both calls.
  std::int64_t Reservation(const Job& job) const;
};

struct Side {
  int status = 0;  // Zero if no whole response arrived.
  std::int64_t latency_ms = 0;
  std::int64_t input_tokens = 0;
  std::int64_t output_tokens = 0;
  std::string response = {};  // Compact JSON, or empty.
  std::string error = {};
};

struct Sides {
  Side control;
  Side candidate;
};

// Makes both calls at once. Blocks for at most 3 minutes, or for a second after `stop` is set.
Sides Replay(const Plan& plan, const UpstreamHeaders& credentials, const std::atomic<bool>& stop);

// The row of the result is not sealed.
engine::ShadowPair MakePair(const std::string& id, engine::Timestamp time, const Plan& plan,
                            const Sides& sides, const Prices& prices);

}  // namespace api::shadow
