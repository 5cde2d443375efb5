// Site: three replicas of halo-server, each with a FaultProxy in front of every database server.
// The last replica goes through the poolers.
//
// One thread, but what is const may be called from any. Calls block, and throw if they fail.

#pragma once

#include <array>
#include <memory>
#include <optional>

#include "tests/control_plane/plane.h"
#include "tests/soak/database.h"
#include "tests/soak/schedule.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/reserved_address.h"

namespace soak {

// The clients have the toggles `toggle-N` and the operators `user-N`. Denials has `spare-N` of
// both.
inline constexpr int kToggles = 6;
inline constexpr int kUsers = 3;
inline constexpr int kMaxConnections = 8;
inline constexpr int kPooledReplica = kReplicas - 1;

inline std::string Numbered(const std::string& noun, std::int64_t number) {
  return noun + "-" + std::to_string(number);
}

class Site {
 public:
  // Migrates the database and starts the replicas, without waiting until they serve.
  Site(const Database& database, std::string program, std::chrono::seconds request_timeout);
  ~Site() { KillAll(); }

  // Fails as HttpClient does.
  absl::StatusOr<plane::Answer> Call(int replica, const support::HttpRequest& request,
                                     engine::Duration patience) const;
  // These return whether the replica acknowledged a commit, or answered a proven read. The model
  // does not know what they touch.
  bool Writes(int replica, engine::Duration patience) const;
  bool Proves(int replica, engine::Duration patience) const;
  // Throws a Violation unless the replica soon does both.
  void AwaitService(int replica);
  // Repeats the request until it succeeds.
  plane::Answer Insist(int replica, const support::HttpRequest& request) const;
  // Does so with an operator's GET.
  plane::Answer Get(int replica, const std::string& path) const;
  std::int64_t Metric(int replica, const std::string& name) const;

  // Does nothing while the replica runs.
  void Start(int replica, std::chrono::seconds clock_offset = {});
  // Starts it again if its start has failed. Any other end is a Violation.
  void KeepRunning(int replica);
  // Ends it with SIGTERM or SIGKILL.
  void Stop(int replica, int signal);
  void KillAll();
  support::Process& process(int replica) { return *replicas_[replica].process; }
  // The log of the running process, and of the failed starts just before it.
  std::string Log(int replica) const;
  // The boot time of the first line with this text, from byte `from` of Log on.
  std::optional<engine::Duration> WhenLogged(int replica, const std::string& text,
                                             std::size_t from) const;
  // The end of each replica's log.
  std::string Logs() const;

  // In the order of the database's sockets.
  const std::vector<std::unique_ptr<support::FaultProxy>>& proxies(int replica) const {
    return replicas_[replica].proxies;
  }
  std::chrono::seconds request_timeout() const { return request_timeout_; }

  void BackUp(const std::string& name);
  // These put a backup, or a newly migrated database, in the place of the database.
  void Restore(const std::string& name);
  void Empty();
  // Runs `halo COMMAND...` on the primary and returns its output; a failure is a Violation.
  std::string Inspect(std::vector<std::string> command) const;

 private:
  struct Replica {
    support::ReservedAddress address;
    std::vector<std::unique_ptr<support::FaultProxy>> proxies;
    std::string url_file;
    std::string log_of_failed_starts;
    std::chrono::seconds clock_offset = {};
    std::unique_ptr<support::Process> process;
  };

  std::string Write(const std::string& name, const std::string& text) const;
  void WriteSettings();
  void Connect(int replica);
  void SwitchToRestored();
  void Migrate(const std::string& database) const;

  const Database& database_;
  const std::string program_;
  const std::chrono::seconds request_timeout_;
  const std::unique_ptr<support::PrivateDirectory> directory_;
  support::ReservedAddress registry_;  // Nothing listens here.
  std::vector<std::string> flags_;
  std::array<Replica, kReplicas> replicas_;
};

}  // namespace soak
