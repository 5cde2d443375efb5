#include "api/control/shared/attempt_budget.h"

#include <algorithm>
#include <array>

#include <arpa/inet.h>

#include "engine/base/guard.h"

namespace api {

std::string ClientKey(const std::string& address) {
  in6_addr bytes{};
  if (inet_pton(AF_INET6, address.substr(0, address.find('%')).c_str(), &bytes) != 1) {
    return address;
  }
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (IN6_IS_ADDR_V4MAPPED(&bytes)) {
    return inet_ntop(AF_INET, bytes.s6_addr + 12, text.data(), text.size());
  }
  std::fill_n(bytes.s6_addr + 8, 8, 0);
  return inet_ntop(AF_INET6, &bytes, text.data(), text.size()) + std::string("/64");
}

bool FailureBudget::Blocks(const std::string& client) const {
  engine::MutexLock lock(mutex_);
  const auto bucket = buckets_.find(client);
  return bucket != buckets_.end() && bucket->second.blocked_until > clock_.SinceBoot();
}

bool FailureBudget::Charge(const std::string& client) {
  engine::MutexLock lock(mutex_);
  const engine::Duration now = clock_.SinceBoot();
  Bucket& bucket = BucketOf(client);
  if (bucket.blocked_until > now) {
    return false;
  }
  bucket.full_at = std::max(bucket.full_at, now) + kRefill;
  bucket.blocked_until = bucket.full_at - (kBurst - 1) * kRefill;
  return true;
}

void FailureBudget::Block(const std::string& client) {
  engine::MutexLock lock(mutex_);
  BucketOf(client).blocked_until = clock_.SinceBoot() + kWindow;
}

FailureBudget::Bucket& FailureBudget::BucketOf(const std::string& client) {
  if (buckets_.size() >= kMaxClients && !buckets_.contains(client)) {
    // The fullest bucket goes, and a blocked client only if all are blocked.
    const auto rank = [now = clock_.SinceBoot()](const auto& entry) {
      return std::pair(!GUARD("limiter.evict", entry.second.blocked_until <= now),
                       entry.second.full_at);
    };
    buckets_.erase(std::ranges::min_element(buckets_, {}, rank));
  }
  return buckets_[client];
}

}  // namespace api
