// Patroni: three Postgres servers that Patroni runs in strict synchronous mode, with one etcd.

#pragma once

#include <array>
#include <memory>
#include <optional>

#include "tests/soak/database.h"
#include "tests/support/private_directory.h"
#include "tests/support/process.h"
#include "tests/support/reserved_address.h"

namespace soak {

class Patroni final : public Database {
 public:
  Patroni();
  ~Patroni() override;

  std::vector<Socket> Sockets(bool pooled) const override;
  std::string Url(const std::string& database) const override;

  // Waits until one member leads, one is its synchronous standby and the third follows too.
  void AwaitHealthy();
  // The members that had these roles when AwaitHealthy last returned.
  int leader() const { return leader_; }
  int synchronous_standby() const { return synchronous_standby_; }

  void Start(int member);
  // Signals Patroni and Postgres, as if it happened to their machine.
  void SignalMachine(int member, int signal);
  void SignalPostgres(int member, int signal);
  void SwitchOver();
  // Waits until a member other than `except` is the primary.
  void AwaitPrimary(std::optional<int> except = {});

 private:
  struct Member {
    std::unique_ptr<support::PrivateDirectory> directory;
    support::ReservedAddress postgres;
    support::ReservedAddress api;
    std::unique_ptr<support::Process> process;
  };

  std::string Configuration(int member) const;
  std::optional<int> Find(const std::string& role, std::optional<int> except = {}) const;

  std::string password_;
  std::unique_ptr<support::PrivateDirectory> etcd_directory_;
  support::ReservedAddress etcd_clients_;
  support::ReservedAddress etcd_peers_;
  std::unique_ptr<support::Process> etcd_;
  std::array<Member, 3> members_;
  int leader_ = 0;
  int synchronous_standby_ = 0;
};

}  // namespace soak
