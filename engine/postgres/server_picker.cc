#include "engine/postgres/server_picker.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace engine::postgres::inline libhalo {
namespace {

// The last candidate gets all the time that is left.
Deadline ShareOf(Deadline deadline, std::size_t candidates_left) {
  const Duration share = deadline.Remaining() / static_cast<Duration::rep>(candidates_left);
  return candidates_left == 1 ? deadline : Deadline::After(std::min(share, kConnectAttempt));
}

}  // namespace

// The state of one call of Pick.
struct ServerPicker::Search {
  std::optional<ServerParams> last_writable;
  Admit admit;
  bool has_one_host = false;
  std::optional<PickedServer> frozen;
  ServerParams frozen_server;
  absl::StatusCode code = absl::StatusCode::kUnavailable;
  Reason reason = Reason::kNone;
  std::string messages;

  // A host that is not resolved yet matches by its name alone.
  bool WasWritable(const ServerParams& server) const {
    return last_writable.has_value() && Describe(server) == Describe(*last_writable) &&
           (!server.contains("hostaddr") ||
            ParamOf(server, "hostaddr") == ParamOf(*last_writable, "hostaddr"));
  }

  std::vector<ServerParams> InOrder(std::vector<ServerParams> servers) const {
    std::ranges::stable_partition(servers,
                                  [this](const ServerParams& one) { return WasWritable(one); });
    return servers;
  }

  void Note(const ServerParams& server, const absl::Status& failure) {
    code = failure.code();
    messages += absl::StrFormat("%s%s: %s", messages.empty() ? "" : "; ", Describe(server),
                                MessageOf(failure));
  }

  bool Admits(const ServerParams& server, const PickedServer& picked, Deadline deadline) {
    const absl::Status admitted = admit ? admit(*picked.connection, deadline) : absl::OkStatus();
    if (!admitted.ok()) {
      Note(server, admitted);
    }
    return admitted.ok();
  }

  void NoteReadOnly(const ServerParams& server, const std::string& why) {
    reason = Reason::kReadOnly;
    Note(server, absl::UnavailableError("the store takes no writes: " + why));
  }
};

absl::StatusOr<PickedServer> ServerPicker::Pick(const std::vector<ServerParams>& hosts,
                                                Deadline deadline, const Admit& admit) {
  Search search;
  search.admit = admit;
  search.has_one_host = hosts.size() == 1;
  {
    MutexLock lock(mutex_);
    search.last_writable = last_writable_;
  }
  std::size_t left = hosts.size();
  for (const ServerParams& host : search.InOrder(hosts)) {
    RETURN_IF_ERROR(shutdown_->Check());
    if (auto picked = TryHost(host, ShareOf(deadline, left--), search)) {
      return *std::move(picked);
    }
  }
  if (search.frozen.has_value() && search.Admits(search.frozen_server, *search.frozen, deadline)) {
    return *std::move(search.frozen);
  }
  shutdown_->NoteNoAnswer().IgnoreError();
  return WithReason(search.reason, absl::Status(search.code, search.messages));
}

// `host` stays beside `hostaddr`, because certificates and password files go by the name.
absl::StatusOr<std::vector<ServerParams>> ServerPicker::AddressesOf(const ServerParams& host,
                                                                    Deadline deadline) {
  const std::string name = ParamOf(host, "host");
  if (IsSocketPath(name) || host.contains("hostaddr")) {
    return std::vector<ServerParams>{host};
  }
  ASSIGN_OR_RETURN(const std::vector<std::string> addresses,
                   lookups_.Resolve(name, deadline, shutdown_.get()));
  std::vector<ServerParams> servers(GUARD("postgres.each-address", false) ? 1 : addresses.size(),
                                    host);
  for (std::size_t i = 0; i < servers.size(); ++i) {
    servers[i]["hostaddr"] = addresses[i];
  }
  return servers;
}

std::optional<PickedServer> ServerPicker::TryHost(const ServerParams& host, Deadline deadline,
                                                  Search& search) {
  const absl::StatusOr<std::vector<ServerParams>> servers = AddressesOf(host, deadline);
  if (!servers.ok()) {
    stats_->CountError(DbError::kConnect);
    search.Note(host, servers.status());
    return std::nullopt;
  }
  const bool is_only_server = search.has_one_host && servers->size() == 1;
  std::size_t left = servers->size();
  for (const ServerParams& server : search.InOrder(*servers)) {
    const Deadline share = ShareOf(deadline, left--);
    absl::StatusOr<PickedServer> asked = Ask(server, share);
    if (!asked.ok()) {
      search.Note(server, asked.status());
    } else if (GUARD_AGAINST("postgres.skip-standby", asked->facts.in_recovery)) {
      search.NoteReadOnly(server, "the database is a standby");
    } else if (GUARD_AGAINST("postgres.skip-subscriber", asked->facts.is_subscriber)) {
      search.NoteReadOnly(server, kSubscriberMessage);
    } else if (asked->facts.default_transaction_read_only == "on") {
      search.NoteReadOnly(server, "default_transaction_read_only is on");
      // Any other frozen server may be the outdated copy that a move left behind.
      const bool is_current = is_only_server || !search.last_writable || search.WasWritable(server);
      if (GUARD("postgres.frozen-copy", is_current) && !search.frozen.has_value()) {
        search.frozen = *std::move(asked);
        search.frozen_server = server;
      }
    } else if (search.Admits(server, *asked, share)) {
      MutexLock lock(mutex_);
      last_writable_ = server;
      return *std::move(asked);
    }
  }
  return std::nullopt;
}

// The query shares the deadline: a pooler whose server is away accepts the login and then waits.
absl::StatusOr<PickedServer> ServerPicker::Ask(const ServerParams& server,
                                               Deadline deadline) const {
  PickedServer asked;
  ASSIGN_OR_RETURN(asked.connection,
                   Connection::Connect(server, deadline.EarlierOf(Deadline::After(kConnectAttempt)),
                                       stats_, [this] { return shutdown_->NoteNoAnswer(); }));
  asked.connection->set_shutdown(shutdown_);
  ASSIGN_OR_RETURN(asked.facts, ReadFacts(*asked.connection, deadline));
  return asked;
}

}  // namespace engine::postgres::inline libhalo
