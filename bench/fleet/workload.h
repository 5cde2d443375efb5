// FleetWorkload is a server on Postgres, and the requests that a fleet sends to it.
// Every function blocks, and ends the program on an error.

#pragma once

#include <atomic>
#include <deque>

#include "bench/fleet/common.h"
#include "tests/e2e/watcher.h"
#include "tests/support/halo_server.h"

namespace bench {

struct FleetOptions {
  int clusters = 0;
  std::chrono::seconds day_length = {};  // How long a simulated day really takes.
  // In the bodies, NAME stands for the unique part of the name.
  std::string cluster_body = {};
  std::string node_pool_body = {};
};

class FleetWorkload {
 public:
  // Creates the clusters and their node pools, and lets every adapter report once.
  explicit FleetWorkload(const FleetOptions& options);

  // Sends the requests of this much simulated time, each when it is due.
  void Run(std::chrono::hours length);

  // These may be called during Run.
  engine::Duration RealTimeOf(engine::Duration simulated) const;
  std::unique_ptr<support::HaloServer> StartServer() const;  // It has no cache.
  double DatabaseBytes() const { return StoredBytes(store_->owner_url()); }
  support::HaloServer& server() const { return *server_; }
  std::uint64_t reports() const { return reports_; }
  std::uint64_t searches() const { return searches_; }
  std::uint64_t watch_events() const { return watch_events_; }

 private:
  struct TimedRequest {
    std::chrono::seconds due;  // Counts from the start of a resync period.
    const support::HttpRequest* request;
  };

  std::string Send(support::HttpClient& client, support::HttpRequest request) const;
  void CreateResources();
  void ScheduleAdapters(int cluster, const std::string& path,
                        const std::vector<const char*>& adapters);
  void ScheduleSearches();

  const FleetOptions options_;
  std::unique_ptr<support::PostgresCluster> postgres_;
  std::unique_ptr<support::TestStore> store_;
  std::vector<std::string> flags_;
  support::HttpHeaders credentials_;
  std::unique_ptr<support::HaloServer> server_;
  std::deque<support::HttpRequest> requests_;
  std::vector<TimedRequest> schedule_;
  std::atomic<std::uint64_t> reports_ = 0;
  std::atomic<std::uint64_t> searches_ = 0;
  std::atomic<std::uint64_t> watch_events_ = 0;
  std::deque<e2e::Watcher> watchers_;
};

}  // namespace bench
