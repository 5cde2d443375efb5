// The keys of the stream `statuses`: `<resource id>` and `<resource id>/<adapter>`. The key of
// a renewal is one of these after a `/`. No id is empty or has a `/`.
//
// Pure functions; thread-safe, never block.

#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

namespace projections {

// An adapter's name may be no longer; with the id of its resource it makes a key.
inline constexpr std::size_t kMaxAdapterName = 255;

// The texts of a condition that an adapter reports, in bytes: as long as Kubernetes lets them be.
inline constexpr std::size_t kMaxReportedReason = 1024;
inline constexpr std::size_t kMaxReportedMessage = 32768;

inline std::string ReportKey(std::string_view resource_id, std::string_view adapter) {
  std::string key(resource_id);
  key += '/';
  key += adapter;
  return key;
}

// Without `adapter`, it is the key of the renewal that a resource's reports and conditions share.
inline std::string RenewalKey(std::string_view resource_id, std::string_view adapter = {}) {
  return std::string("/").append(adapter.empty() ? resource_id : ReportKey(resource_id, adapter));
}

// The parts of a key. They point into it.
struct StatusKey {
  explicit StatusKey(std::string_view key) : is_renewal(key.starts_with('/')) {
    key.remove_prefix(is_renewal ? 1 : 0);
    resource_id = key.substr(0, key.find('/'));
    adapter = key.substr(std::min(resource_id.size() + 1, key.size()));
  }

  bool is_renewal;
  std::string_view resource_id;
  std::string_view adapter;  // Empty for conditions and for the shared renewal.
};

}  // namespace projections
