// Connector makes connections that are ready for use: connected, told apart from a pooler's, with
// the settings of our own, statements prepared. Server and schema are judged anew each time,
// because a migration, a failover or an administrator can have been there since.

#pragma once

#include <functional>
#include <memory>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/deadline.h"
#include "engine/postgres/client/address.h"
#include "engine/postgres/client/connection.h"
#include "engine/postgres/client/server_picker.h"
#include "engine/postgres/client/url_source.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

// Blocks for `time`.
void Pause(Duration time);

// Thread-safe. Calls block at most until their deadline.
class Connector {
 public:
  // Of `options`: how its sessions are to be, and where they are counted. REQUIRES: options.stats.
  // `read_url` is as in Options. Copies share what they learn about the URL and its servers.
  Connector(std::vector<ServerParams> servers, Pooler pooler, const Options& options,
            UrlReader read_url = {},
            std::shared_ptr<Shutdown> shutdown = std::make_shared<Shutdown>())
      : url_(std::make_shared<UrlSource>(std::move(servers), std::move(read_url), options)),
        picker_(std::make_shared<ServerPicker>(options.stats, ResolveHost, std::move(shutdown))),
        pooler_(pooler),
        request_timeout_(options.request_timeout),
        require_synchronous_(options.require_synchronous),
        stats_(options.stats) {}

  // Only connected, and asked who is there: fails with kFailedPrecondition as CheckFacts does.
  absl::StatusOr<std::unique_ptr<Connection>> ConnectBare(
      Deadline deadline, const ServerPicker::Admit& admit = {}) const;

  // Ready for our statements. Fails with kFailedPrecondition also when the schema does not fit.
  absl::StatusOr<std::unique_ptr<Connection>> Connect(const Statements& statements,
                                                      Deadline deadline,
                                                      const ServerPicker::Admit& admit = {}) const;

  // As ConnectBare, again and again: an unreachable database is waited for, with a warning each
  // time. Other errors end it at once. `first_use` is part of each attempt.
  absl::StatusOr<std::unique_ptr<Connection>> ConnectPatiently(
      const Options& options, const std::function<absl::Status(Connection&)>& first_use = {}) const;

  // Reads the URL again, at most once a second. If it names another user or role, the connections
  // that were made before have an old login from then on.
  void RefreshUrl() const { url_->Refresh(); }

 private:
  absl::StatusOr<PickedServer> ConnectToAny(Deadline deadline,
                                            const ServerPicker::Admit& admit) const;

  const std::shared_ptr<UrlSource> url_;
  const std::shared_ptr<ServerPicker> picker_;
  const Pooler pooler_;
  const Duration request_timeout_;
  const bool require_synchronous_;
  const std::shared_ptr<Stats> stats_;
};

}  // namespace engine::postgres::inline libhalo
