// FailureBudget: how many failed attempts each client has left on this replica.

#pragma once

#include <string>

#include <absl/container/flat_hash_map.h>

#include "engine/base/clock.h"
#include "engine/base/mutex.h"

namespace api {

// Returns an IPv4 address as it is, also a mapped one, and the /64 network of an IPv6 address.
std::string ClientKey(const std::string& address);

// Thread-safe; never blocks.
class FailureBudget {
 public:
  static constexpr int kBurst = 10;
  static constexpr engine::Duration kRefill = std::chrono::seconds(6);
  static constexpr engine::Duration kWindow = std::chrono::minutes(1);
  static constexpr std::size_t kMaxClients = 10'000;

  explicit FailureBudget(const engine::Clock& clock = engine::SystemClock()) : clock_(clock) {}

  bool Blocks(const std::string& client) const;
  // Returns false, and counts nothing, if the client is blocked already.
  bool Charge(const std::string& client);
  // Blocks the client for kWindow.
  void Block(const std::string& client);

 private:
  // The times are since boot.
  struct Bucket {
    engine::Duration full_at = {};
    engine::Duration blocked_until = {};
  };
  Bucket& BucketOf(const std::string& client) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const engine::Clock& clock_;
  mutable engine::Mutex mutex_;
  absl::flat_hash_map<std::string, Bucket> buckets_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api
