#include "tests/soak/patroni.h"

#include <filesystem>
#include <fstream>

#include <absl/strings/str_format.h>

#include "engine/base/random.h"
#include "tests/control_plane/plane.h"
#include "tests/soak/violation.h"

namespace soak {
namespace {

// The times are the least that Patroni's documentation allows for `ttl`, and fit into it.
// With `etcd3`, a thawed leader of Patroni 3.0.2 can overwrite its successor's leader key.
constexpr char kPatroniYaml[] = R"(scope: soak
name: member%1$d
restapi: {listen: "%2$s", connect_address: "%2$s"}
etcd: {host: "%3$s"}
watchdog: {mode: "off"}
bootstrap:
  dcs:
    ttl: 20
    loop_wait: 2
    retry_timeout: 9
    synchronous_mode: true
    synchronous_mode_strict: true
    postgresql: {use_pg_rewind: true}
  initdb: [{encoding: UTF8}, {locale: C}, data-checksums, no-sync]
postgresql:
  listen: "%4$s"
  connect_address: "%4$s"
  data_dir: %5$s/data
  bin_dir: %6$s
  pgpass: %5$s/pgpass
  use_unix_socket: true
  basebackup: [{checkpoint: fast}, no-sync]
  authentication:
    superuser: {username: postgres, password: "%7$s"}
    replication: {username: replicator, password: "%7$s"}
  parameters:
    unix_socket_directories: %5$s
    shared_buffers: 16MB
    dynamic_shared_memory_type: mmap
  pg_hba:
    - local all all trust
    - local replication all trust
    - host all all 127.0.0.1/32 scram-sha-256
    - host replication replicator 127.0.0.1/32 scram-sha-256
)";

std::string PostgresPrograms() {
  if (const char* chosen = std::getenv("HALO_TEST_POSTGRES_BIN")) {
    return chosen;
  }
  const std::string newest = plane::Must(support::RunProcess({.argv = {"pg_config", "--bindir"}},
                                                             engine::Deadline::After(kPatience)))
                                 .out;
  return newest.substr(0, newest.find('\n'));
}

// Returns the status of the answer. HttpClient refuses the HTTP/1.0 that Patroni speaks.
std::string AskPatroni(const std::string& url, std::vector<std::string> flags) {
  flags.insert(flags.begin(), {"curl", "--silent", "--noproxy", "*", "--output", "/dev/null",
                               "--write-out", "%{http_code}", url});
  return plane::Must(support::RunProcess({.argv = flags}, engine::Deadline::After(kPatience))).out;
}

}  // namespace

using plane::Must;

Patroni::Patroni()
    : password_(std::to_string(engine::SystemRandom().NextU64())),
      etcd_directory_(Must(support::PrivateDirectory::Make())) {
  etcd_ = Must(support::Process::Start(
      {.argv = {"etcd", "--enable-v2", "--data-dir=" + etcd_directory_->path() + "/data",
                "--listen-client-urls=" + etcd_clients_.url(),
                "--advertise-client-urls=" + etcd_clients_.url(),
                "--listen-peer-urls=" + etcd_peers_.url(),
                "--initial-advertise-peer-urls=" + etcd_peers_.url(),
                "--initial-cluster=default=" + etcd_peers_.url()}}));
  Must(etcd_->WaitForErrorLine("ready to serve client", engine::Deadline::After(kPatience)));
  for (int member = 0; member < std::ssize(members_); ++member) {
    members_[member].directory = Must(support::PrivateDirectory::Make(support::ServerUser()));
    Start(member);
    AwaitPrimary();
  }
  AwaitHealthy();
}

Patroni::~Patroni() {
  for (int member = 0; member < std::ssize(members_); ++member) {
    SignalMachine(member, SIGKILL);
  }
}

std::vector<Socket> Patroni::Sockets(bool /*pooled*/) const {
  std::vector<Socket> sockets;
  for (const Member& member : members_) {
    const std::string& address = member.postgres.text();
    sockets.push_back({member.directory->path(), std::stoi(address.substr(address.find(':') + 1))});
  }
  return sockets;
}

std::string Patroni::Url(const std::string& database) const {
  return Sockets(false)[leader_].Url(database);
}

void Patroni::AwaitHealthy() {
  const auto is_healthy = [this] {
    const std::optional<int> leader = Find("primary");
    const std::optional<int> synchronous = Find("synchronous");
    if (!leader || !synchronous || !Find("asynchronous")) {
      return false;
    }
    leader_ = *leader;
    synchronous_standby_ = *synchronous;
    return support::SqlValue(Url("postgres"),
                             "select count(*) from pg_stat_replication where state = 'streaming'")
               .value_or("") == "2";
  };
  if (!support::WaitFor(is_healthy, engine::Deadline::After(2 * kPatience),
                        std::chrono::seconds(1))) {
    std::string logs;
    for (const Member& member : members_) {
      const std::string log = member.process->Stderr();
      logs += "\n" + log.substr(log.size() - std::min<std::size_t>(log.size(), 2000));
    }
    throw std::runtime_error("Patroni's cluster did not become healthy:" + logs);
  }
}

void Patroni::AwaitPrimary(std::optional<int> except) {
  if (!support::WaitFor([&] { return Find("primary", except).has_value(); },
                        engine::Deadline::After(kPatience), std::chrono::seconds(1))) {
    throw std::runtime_error("Patroni made no member the primary:\n" +
                             members_[synchronous_standby_].process->Stderr());
  }
}

void Patroni::Start(int member) {
  const support::PrivateDirectory& directory = *members_[member].directory;
  // On SIGTERM Patroni stops its Postgres, which would outlive this process otherwise.
  members_[member].process = Must(support::Process::Start(
      {.argv = {"patroni", Must(directory.Write("patroni.yaml", Configuration(member)))},
       .env = {"HOME=" + directory.path()},
       .working_directory = directory.path(),
       .user = support::ServerUser(),
       .death_signal = SIGTERM}));
}

void Patroni::SignalMachine(int member, int signal) {
  members_[member].process->Signal(signal);
  SignalPostgres(member, signal);
}

void Patroni::SignalPostgres(int member, int signal) {
  const std::string data = members_[member].directory->path() + "/data";
  pid_t postmaster = 0;
  std::ifstream(data + "/postmaster.pid") >> postmaster;
  // The file outlives a killed server, whose id another process may have by now.
  std::error_code gone;
  if (std::filesystem::equivalent(absl::StrFormat("/proc/%d/cwd", postmaster), data, gone)) {
    SignalServer(postmaster, signal);
  }
}

void Patroni::SwitchOver() {
  const std::string status =
      AskPatroni(members_[leader_].api.url() + "/switchover",
                 {"--data", absl::StrFormat(R"({"leader":"member%d","candidate":"member%d"})",
                                            leader_, synchronous_standby_)});
  // Patroni answers 503 if the switchover takes longer than it cares to watch.
  if (status != "200" && status != "503") {
    throw std::runtime_error("Patroni refused the switchover with " + status);
  }
}

std::string Patroni::Configuration(int member) const {
  const Member& own = members_[member];
  return absl::StrFormat(kPatroniYaml, member, own.api.text(), etcd_clients_.text(),
                         own.postgres.text(), own.directory->path(), PostgresPrograms(), password_);
}

std::optional<int> Patroni::Find(const std::string& role, std::optional<int> except) const {
  for (int member = 0; member < std::ssize(members_); ++member) {
    const std::string url = members_[member].api.url() + "/" + role;
    if (member != except && AskPatroni(url, {"--max-time", "5"}) == "200") {
      return member;
    }
  }
  return std::nullopt;
}

}  // namespace soak
