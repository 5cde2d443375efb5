#include "engine/postgres/client/server_picker.h"

#include <algorithm>
#include <tuple>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/client/timelines.h"

namespace engine::postgres::inline libhalo {
namespace {

// The last candidate gets all the time that is left.
Deadline ShareOf(Deadline deadline, std::size_t candidates_left) {
  const Duration share = deadline.Remaining() / static_cast<Duration::rep>(candidates_left);
  return candidates_left == 1 ? deadline : Deadline::After(std::min(share, kConnectAttempt));
}

absl::Status TwoPrimariesError(const std::string& one, const std::string& other) {
  return absl::FailedPreconditionError(absl::StrFormat(
      "%s and %s are two servers that both take writes, and their timelines do not show which one "
      "is current; stop the other one, or take it out of the URL",
      one, other));
}

}  // namespace

absl::Status PickedServer::CheckIsNoStandby() const {
  return facts.in_recovery ? absl::UnavailableError(Describe(address) + " is a standby")
                           : absl::OkStatus();
}

// The state of one call.
struct ServerPicker::Search {
  std::optional<ServerParams> last_writable;
  Admit admit;
  Connection::OnBlocked on_blocked;
  bool asks_all = false;
  bool has_one_server = false;
  std::vector<PickedServer> answers;  // Of a search that asks all.
  std::optional<PickedServer> frozen;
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

  absl::Status Failure() const { return WithReason(reason, absl::Status(code, messages)); }

  // A server that has answered needs a share too, so silent ones must not use up the time.
  Deadline Share(Deadline deadline, std::size_t candidates_left) const {
    return ShareOf(deadline, candidates_left + (answers.empty() ? 0 : 1));
  }

  bool Admits(const PickedServer& picked, Deadline deadline) {
    const absl::Status admitted = admit ? admit(*picked.connection, deadline) : absl::OkStatus();
    if (!admitted.ok()) {
      Note(picked.address, admitted);
    }
    return admitted.ok();
  }

  void NoteReadOnly(const ServerParams& server, const std::string& why) {
    reason = Reason::kReadOnly;
    Note(server, absl::UnavailableError("the store takes no writes: " + why));
  }

  // Removes the answers of servers that fail now, and returns the timelines of the others. A
  // subscriber can be a promoted copy of its publisher, so its timeline says nothing.
  std::vector<ServerTimeline> ReadTimelines(Deadline deadline) {
    std::vector<ServerTimeline> timelines;
    std::size_t left = answers.size();
    for (PickedServer& answer : std::exchange(answers, {})) {
      const Deadline share = ShareOf(deadline, 1 + left--);
      const absl::StatusOr<ServerTimeline> timeline =
          answer.facts.is_subscriber
              ? ServerTimeline()
              : ReadTimeline(*answer.connection, answer.facts.in_recovery, share);
      if (timeline.ok()) {
        timelines.push_back(*timeline);
        answers.push_back(std::move(answer));
      } else {
        Note(answer.address, timeline.status());
      }
    }
    return timelines;
  }

  absl::Status DropFormerPrimaries(Deadline deadline) {
    if (answers.size() < 2) {
      return absl::OkStatus();
    }
    const std::vector<ServerTimeline> timelines = ReadTimelines(deadline);
    std::vector<PickedServer> all = std::exchange(answers, {});
    const ServerTimeline* primary = nullptr;
    std::string primary_name;
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (const absl::Status newest = CheckIsNewest(timelines[i], timelines);
          !newest.ok() && !all[i].facts.in_recovery) {
        Note(all[i].address, newest);
        continue;
      }
      if (all[i].facts.takes_writes()) {
        if (GUARD_AGAINST("postgres.two-primaries",
                          primary != nullptr && !primary->IsSameServer(timelines[i]))) {
          return TwoPrimariesError(primary_name, Describe(all[i].address));
        }
        primary = &timelines[i];
        primary_name = Describe(all[i].address);
      }
      answers.push_back(std::move(all[i]));
    }
    return absl::OkStatus();
  }
};

absl::StatusOr<PickedServer> ServerPicker::Pick(const std::vector<ServerParams>& hosts,
                                                Deadline deadline, const Admit& admit) {
  Search search;
  search.admit = admit;
  {
    MutexLock lock(mutex_);
    search.last_writable = last_writable_;
  }
  search.asks_all = !search.last_writable.has_value();
  ASSIGN_OR_RETURN(std::optional<PickedServer> picked, TryHosts(hosts, deadline, search));
  for (std::size_t i = 0; !picked && i < search.answers.size(); ++i) {
    picked = TryServer(std::move(search.answers[i]), deadline, search);
  }
  if (picked) {
    return *std::move(picked);
  }
  if (search.frozen.has_value() && search.Admits(*search.frozen, deadline)) {
    return *std::move(search.frozen);
  }
  shutdown_->NoteNoAnswer().IgnoreError();
  return search.Failure();
}

absl::StatusOr<std::vector<PickedServer>> ServerPicker::CurrentServers(
    const std::vector<ServerParams>& hosts, Deadline deadline,
    const Connection::OnBlocked& on_blocked) {
  Search search;
  search.on_blocked = on_blocked;
  search.asks_all = true;
  RETURN_IF_ERROR(TryHosts(hosts, deadline, search).status());
  if (search.answers.empty()) {
    return search.Failure();
  }
  return std::move(search.answers);
}

absl::StatusOr<PickedServer> ServerPicker::PickEvenStandby(
    const std::vector<ServerParams>& hosts, const Connection::OnBlocked& on_blocked) {
  ASSIGN_OR_RETURN(
      std::vector<PickedServer> current,
      CurrentServers(hosts, Deadline::After(kConnectAttempt * std::ssize(hosts)), on_blocked));
  return std::move(*std::ranges::min_element(current, {}, [](const PickedServer& server) {
    return std::tuple(!server.facts.takes_writes(), server.facts.in_recovery,
                      server.facts.is_subscriber);
  }));
}

absl::StatusOr<std::optional<PickedServer>> ServerPicker::TryHosts(
    const std::vector<ServerParams>& hosts, Deadline deadline, Search& search) {
  std::size_t left = hosts.size();
  for (const ServerParams& host : search.InOrder(hosts)) {
    RETURN_IF_ERROR(shutdown_->Check());
    search.has_one_server = hosts.size() == 1;
    if (auto picked = TryHost(host, search.Share(deadline, left--), search)) {
      return picked;
    }
  }
  RETURN_IF_ERROR(search.DropFormerPrimaries(deadline));
  return std::nullopt;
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
  std::vector<ServerParams> servers(addresses.size(), host);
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
  search.has_one_server = search.has_one_server && servers->size() == 1;
  std::size_t left = servers->size();
  for (const ServerParams& server : search.InOrder(*servers)) {
    const Deadline share = search.Share(deadline, left--);
    absl::StatusOr<PickedServer> asked = Ask(server, share, search.on_blocked);
    if (!asked.ok()) {
      search.Note(server, asked.status());
    } else if (search.asks_all) {
      search.answers.push_back(*std::move(asked));
    } else if (auto picked = TryServer(*std::move(asked), share, search)) {
      return picked;
    }
  }
  return std::nullopt;
}

std::optional<PickedServer> ServerPicker::TryServer(PickedServer asked, Deadline deadline,
                                                    Search& search) {
  const ServerParams& server = asked.address;
  if (GUARD_AGAINST("postgres.skip-standby", asked.facts.in_recovery)) {
    search.NoteReadOnly(server, "the database is a standby");
  } else if (GUARD_AGAINST("postgres.skip-subscriber", asked.facts.is_subscriber)) {
    search.NoteReadOnly(server, kSubscriberMessage);
  } else if (asked.facts.default_transaction_read_only == "on") {
    search.NoteReadOnly(server, "default_transaction_read_only is on");
    // Any other frozen server may be the outdated copy that a move left behind.
    const bool is_current =
        search.has_one_server || !search.last_writable || search.WasWritable(server);
    if (GUARD("postgres.frozen-copy", is_current) && !search.frozen.has_value()) {
      search.frozen = std::move(asked);
    }
  } else if (search.Admits(asked, deadline)) {
    MutexLock lock(mutex_);
    last_writable_ = server;
    return asked;
  }
  return std::nullopt;
}

// The query shares the deadline: a pooler whose server is away accepts the login and then waits.
absl::StatusOr<PickedServer> ServerPicker::Ask(const ServerParams& server, Deadline deadline,
                                               const Connection::OnBlocked& on_blocked) const {
  const Connection::OnBlocked note = [this] { return shutdown_->NoteNoAnswer(); };
  PickedServer asked;
  asked.address = server;
  ASSIGN_OR_RETURN(asked.connection,
                   Connection::Connect(server, deadline.EarlierOf(Deadline::After(kConnectAttempt)),
                                       stats_, on_blocked ? on_blocked : note));
  asked.connection->set_on_blocked(on_blocked);
  asked.connection->set_shutdown(shutdown_);
  ASSIGN_OR_RETURN(asked.facts, ReadFacts(*asked.connection, deadline));
  return asked;
}

absl::StatusOr<std::vector<ServerParams>> FindCurrentServers(const Options& options) {
  ASSIGN_OR_RETURN(std::vector<ServerParams> hosts,
                   ParseAddress(options.url, options.insecure_tls, options.application_name));
  if (hosts.size() == 1) {
    return hosts;
  }
  const Deadline deadline = Deadline::After(kConnectAttempt * std::ssize(hosts));
  ASSIGN_OR_RETURN(const std::vector<PickedServer> current,
                   ServerPicker(std::make_shared<Stats>()).CurrentServers(hosts, deadline));
  hosts.resize(current.size());
  std::ranges::transform(current, hosts.begin(), &PickedServer::address);
  return hosts;
}

}  // namespace engine::postgres::inline libhalo
