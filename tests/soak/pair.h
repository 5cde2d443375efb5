// Pair: a primary and its synchronous standby, each with a PgBouncer, failed over by hand.

#pragma once

#include <array>
#include <memory>

#include "tests/soak/database.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/session.h"

namespace soak {

class Pair final : public Database {
 public:
  Pair();

  std::vector<Socket> Sockets(bool pooled) const override;
  std::string Url(const std::string& database) const override;

  support::PostgresCluster& primary() { return *servers_[primary_]; }
  support::PostgresCluster& standby() { return *servers_[1 - primary_]; }
  support::PgBouncer& pooler() { return *poolers_[primary_]; }
  // The primary's place in Sockets().
  int primary_index() const { return primary_; }

  static void Crash(support::PostgresCluster& server);
  // Crashes the primary and promotes the standby. standby() is then the dead old primary.
  void FailOver();
  // Replaces standby() with a copy of the primary, and waits until it is synchronous.
  void RebuildStandby();
  // A further server that can be the synchronous standby.
  std::unique_ptr<support::PostgresCluster> StartSpareStandby();
  // Streams a server's log into a folder, and is its synchronous standby until it is destroyed.
  // Nobody can promote it.
  struct LogReceiver {
    std::unique_ptr<support::PrivateDirectory> directory;
    std::unique_ptr<support::Process> process;
  };
  static LogReceiver StartLogReceiver(const support::PostgresCluster& server);
  // Makes standby() an asynchronous one that gets nothing more. The receiver acknowledges commits.
  LogReceiver LetStandbyLag();
  void AwaitStandby();
  // Replaces standby() with a new system that subscribes to Halo's tables, and waits for the rows.
  // The receivers acknowledge the commits of both servers.
  std::array<LogReceiver, 2> StartSubscriber();
  // Locks the replicas out of the primary, and ends the subscription once it has everything. The
  // subscriber is then primary().
  void MoveToSubscriber();
  // Takes a snapshot on the primary, which stays until a fault ends its session.
  void LeaveSnapshotOpen();
  // Sets the wall clock of both servers, relative to the machine's.
  void SetClock(std::chrono::seconds offset);

 private:
  std::unique_ptr<support::PrivateDirectory> clock_directory_;
  std::string clock_file_;
  std::array<std::unique_ptr<support::PostgresCluster>, 2> servers_;
  std::array<std::unique_ptr<support::PgBouncer>, 2> poolers_;
  std::unique_ptr<support::Session> snapshot_;
  int primary_ = 0;
};

}  // namespace soak
