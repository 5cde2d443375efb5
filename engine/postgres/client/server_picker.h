// ServerPicker finds the server that takes writes among the hosts of a URL and their addresses.
//
// It asks each server with a query. Libpq's target_session_attrs relies on what is reported at
// login, and a pooler keeps reporting what it heard before a switchover.

#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/mutex.h"
#include "engine/postgres/client/connection.h"
#include "engine/postgres/client/host_lookup.h"
#include "engine/postgres/client/server_facts.h"

namespace engine::postgres::inline libhalo {

// Connecting to one address may take this long.
inline constexpr Duration kConnectAttempt = std::chrono::seconds(5);

struct PickedServer {
  // Fails with kUnavailable.
  absl::Status CheckIsNoStandby() const;

  std::unique_ptr<Connection> connection;
  ServerFacts facts;
  ServerParams address;
};

// Thread-safe. Its calls block until their deadline at most.
class ServerPicker {
 public:
  // Returns an error for a server that must not be used. May block until the deadline.
  using Admit = std::function<absl::Status(Connection& connection, Deadline deadline)>;

  explicit ServerPicker(std::shared_ptr<Stats> stats, HostLookups::Resolver resolver = ResolveHost,
                        std::shared_ptr<Shutdown> shutdown = std::make_shared<Shutdown>())
      : stats_(std::move(stats)), shutdown_(std::move(shutdown)), lookups_(std::move(resolver)) {}

  // Tries the server that took writes last, then the others in order, each with an equal share of
  // the remaining time, its look-up included. It never returns a standby. If no server takes
  // writes, it returns a frozen primary (default_transaction_read_only), which can still serve
  // reads. It skips the servers that `admit` refuses.
  //
  // Until a server has taken writes, it asks them all, and picks only among those that
  // CurrentServers would return.
  //
  // Fails with the code of the last attempt and the messages of all. The reason is kReadOnly if a
  // server answered that takes no writes.
  absl::StatusOr<PickedServer> Pick(const std::vector<ServerParams>& hosts, Deadline deadline,
                                    const Admit& admit = {});

  // Asks every server, and returns those that answer, in order and without the former primaries
  // (timelines.h). Standbys are included. Fails as Pick does if there are none, and with
  // kFailedPrecondition if two of them take writes.
  absl::StatusOr<std::vector<PickedServer>> CurrentServers(
      const std::vector<ServerParams>& hosts, Deadline deadline,
      const Connection::OnBlocked& on_blocked = {});

  // This is for tools and for other programs' databases. Of CurrentServers, it returns the one that
  // takes writes, or else the first primary, or else the first standby. `on_blocked` is as in
  // Connection::Connect, and stays with the connection.
  absl::StatusOr<PickedServer> PickEvenStandby(const std::vector<ServerParams>& hosts,
                                               const Connection::OnBlocked& on_blocked = {});

 private:
  struct Search;

  absl::StatusOr<std::vector<ServerParams>> AddressesOf(const ServerParams& host,
                                                        Deadline deadline);
  // These three stop at the first server that they can take. If the search asks all, the first two
  // only collect the answers.
  absl::StatusOr<std::optional<PickedServer>> TryHosts(const std::vector<ServerParams>& hosts,
                                                       Deadline deadline, Search& search);
  std::optional<PickedServer> TryHost(const ServerParams& host, Deadline deadline, Search& search);
  std::optional<PickedServer> TryServer(PickedServer asked, Deadline deadline, Search& search);
  absl::StatusOr<PickedServer> Ask(const ServerParams& server, Deadline deadline,
                                   const Connection::OnBlocked& on_blocked) const;

  const std::shared_ptr<Stats> stats_;
  const std::shared_ptr<Shutdown> shutdown_;
  HostLookups lookups_;
  Mutex mutex_;
  std::optional<ServerParams> last_writable_ ABSL_GUARDED_BY(mutex_);
};

// This is for the doctor, which looks at each server. It returns the addresses of
// ServerPicker::CurrentServers, or the URL's only host without asking it. Blocks.
absl::StatusOr<std::vector<ServerParams>> FindCurrentServers(const Options& options);

}  // namespace engine::postgres::inline libhalo
