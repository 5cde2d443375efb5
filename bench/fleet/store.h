// FleetStore is a Postgres of its own with clusters, on which four adapters report.
// Every function blocks, and ends the program on an error.

#pragma once

#include "bench/fleet/common.h"

namespace bench {

class FleetStore {
 public:
  // The store stays empty until it is filled.
  FleetStore(std::size_t clusters, std::string payload);

  // Both create the clusters, send all reports, and wait until no checkpoint is due. The second is
  // faster, because it hands the requests to a server in this process.
  void FillThrough(const support::HaloServer& server);
  void FillInProcess();
  // Every adapter repeats its report this often, in the way of FillInProcess.
  void RepeatReports(std::size_t times);
  // REQUIRES: no server is running.
  void GrowAuditTo(std::size_t entries) const;
  // Lets Postgres do now what it would otherwise do during a measurement.
  void Vacuum() const;

  // Returns after the first answered list. The server has no cache.
  std::unique_ptr<support::HaloServer> StartServer() const;
  // Consecutive numbers go through all clusters for one adapter, and then for the next.
  support::HttpRequest Report(std::size_t number) const;

  // Servers that start from now on know the standby too.
  void StartStandby();
  void DisconnectStandby();
  // Kills the primary and promotes the standby.
  void FailOver();

  std::size_t clusters() const { return ids_.size(); }
  std::size_t reports() const { return clusters() * kClusterAdapters.size(); }
  std::string url() const { return primary_->Url(database_); }

 private:
  support::HttpRequest Create(std::size_t number) const;
  void WriteUrlFile() const;

  const std::string payload_;
  std::vector<std::string> ids_;
  std::string database_;
  std::unique_ptr<support::PostgresCluster> primary_;
  std::unique_ptr<support::PostgresCluster> standby_;
  std::unique_ptr<support::TestStore> store_;
};

}  // namespace bench
