// FleetBodies makes the bodies that Halo and its peers get, in the same order for each of them.

#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <vector>

namespace bench {

inline constexpr std::size_t kFleetServers = 3;
inline constexpr std::size_t kFleetClientsEach = 21;

enum class FleetWork {
  kCreates,          // Each has an idempotency key.
  kReports,          // The four adapters of a cluster repeat their reports together.
  kChangingReports,  // They do the same, but each report has new `data`.
  kHotReports,       // All reports are about one cluster.
  kReads,            // They get one cluster after another.
  kLists,
  kLabelSearches,
  kConditionSearches,
  kSpecSearches,
};

struct FleetReport {
  std::string id;
  const char* adapter = nullptr;
  std::size_t attempts = 1;  // This field of `data` is the one that changes.
  std::string body = {};
};

// One thread. The bodies have no white space between their tokens.
class FleetBodies {
 public:
  // Reads BENCH_PAYLOADS, and ends the program if the cluster there is invalid.
  FleetBodies();

  // NAME stands for the unique part of the name.
  const std::string& cluster() const { return cluster_; }
  // Each server goes through all clusters, and starts at another third of them.
  FleetReport NextReport(FleetWork work, std::size_t server, const std::vector<std::string>& ids);

 private:
  const std::string cluster_;
  const std::string report_;
  std::array<std::size_t, kFleetServers> sent_ = {};
  std::size_t attempts_ = 1;
};

}  // namespace bench
