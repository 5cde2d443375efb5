#include "tests/soak/pair.h"

#include <filesystem>
#include <fstream>

#include <absl/strings/str_format.h>

#include "tests/control_plane/plane.h"
#include "tests/soak/violation.h"

namespace soak {
namespace {

constexpr char kStandbyName[] = "follower";
constexpr char kNoNotices[] = "&options=-cclient_min_messages%3Dwarning";
constexpr int kPoolerPort = 6432;

// Debian's /usr/bin has only slow wrappers.
std::string ProgramBeside(const support::PostgresCluster& server, const std::string& name) {
  return std::filesystem::read_symlink(absl::StrFormat("/proc/%d/exe", server.postmaster_pid()))
      .replace_filename(name);
}

void AwaitTrue(const std::string& what, const std::string& url, const std::string& query) {
  Await(what, [&] { return support::SqlValue(url, query).value_or("") == "t"; });
}

}  // namespace

using plane::Must;

Pair::Pair() : clock_directory_(Must(support::PrivateDirectory::Make(support::ServerUser()))) {
  clock_file_ = Must(clock_directory_->Write("offset", std::string(sizeof(std::int64_t), '\0')));
  // The server's account may be unable to read the build folder.
  const std::string library = clock_directory_->path() + "/stepped_clock.so";
  std::filesystem::copy_file(SOAK_STEPPED_CLOCK, library);
  std::filesystem::permissions(library, std::filesystem::perms::others_read,
                               std::filesystem::perm_options::add);
  const support::ClusterOptions options{
      .settings = {{"shared_buffers", "16MB"},
                   {"dynamic_shared_memory_type", "mmap"},
                   {"wal_level", "logical"},
                   {"wal_keep_size", "64MB"},
                   {"wal_retrieve_retry_interval", "200ms"},
                   {"synchronous_standby_names", kStandbyName}},
      .env = {"LD_PRELOAD=" + library, "SOAK_CLOCK_FILE=" + clock_file_}};
  const support::PgBouncerOptions pooling{.pool_size = 8,
                                          .roles = {kServingRole},
                                          .settings = {{"server_login_retry", "1"}},
                                          .port = kPoolerPort};
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    servers_[i] = Must(support::PostgresCluster::Start(options));
    poolers_[i] = Must(support::PgBouncer::Start(*servers_[i], pooling));
  }
  RebuildStandby();
}

std::vector<Socket> Pair::Sockets(bool pooled) const {
  std::vector<Socket> sockets;
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    sockets.push_back(pooled ? Socket{poolers_[i]->socket_directory(), kPoolerPort}
                             : Socket{servers_[i]->socket_directory(), servers_[i]->port()});
  }
  return sockets;
}

std::string Pair::Url(const std::string& database) const {
  return servers_[primary_]->Url(database);
}

void Pair::Crash(support::PostgresCluster& server) {
  if (server.postmaster_pid() != 0) {
    SignalServer(server.postmaster_pid(), SIGSTOP);
    server.Kill();
  }
}

void Pair::FailOver() {
  Crash(primary());
  Must(standby().StartAgain());
  primary_ = 1 - primary_;
  Await("the standby is promoted", [this] {
    primary().Promote().IgnoreError();
    return support::SqlValue(Url("postgres"), "select pg_is_in_recovery()").value_or("") == "f";
  });
}

void Pair::RebuildStandby() {
  Crash(standby());
  // On a busy disk this can take longer than TakeDataOf allows.
  std::filesystem::remove_all(standby().data_directory());
  Must(standby().TakeDataOf(primary()));
  std::ofstream(standby().data_directory() + "/standby.signal").close();
  Must(
      standby().Set("primary_conninfo",
                    absl::StrFormat("host=%s port=%d user=postgres application_name=%s",
                                    primary().socket_directory(), primary().port(), kStandbyName)));
  Must(standby().StartAgain());
  AwaitStandby();
}

std::unique_ptr<support::PostgresCluster> Pair::StartSpareStandby() {
  return Must(support::PostgresCluster::StartStandby(primary(), kStandbyName));
}

Pair::LogReceiver Pair::StartLogReceiver(const support::PostgresCluster& server) {
  LogReceiver receiver{Must(support::PrivateDirectory::Make()), nullptr};
  receiver.process = Must(support::Process::Start(
      {.argv = {ProgramBeside(server, "pg_receivewal"), "--synchronous", "--no-loop", "--directory",
                receiver.directory->path(), "--dbname",
                server.Url("postgres") + "&application_name=" + kStandbyName}}));
  return receiver;
}

Pair::LogReceiver Pair::LetStandbyLag() {
  AwaitStandby();
  LogReceiver receiver = StartLogReceiver(primary());
  Must(standby().Set("primary_conninfo", ""));
  standby().Reload();
  Await("the standby has stopped receiving", [this] {
    return support::SqlValue(standby().Url("postgres"), "select count(*) from pg_stat_wal_receiver")
               .value_or("") == "0";
  });
  AwaitStandby();
  return receiver;
}

void Pair::AwaitStandby() {
  const std::string end = Must(support::SqlValue(Url("postgres"), "select pg_current_wal_lsn()"));
  Await("the standby is synchronous", [&] {
    return support::SqlValue(Url("postgres"),
                             "select 1 from pg_stat_replication where sync_state = 'sync' and "
                             "flush_lsn >= '" +
                                 end + "'")
        .ok();
  });
}

std::array<Pair::LogReceiver, 2> Pair::StartSubscriber() {
  std::array<LogReceiver, 2> receivers = {StartLogReceiver(primary())};
  support::PostgresCluster& target = standby();
  Crash(target);
  // A copy of the tests' template would have the system identifier of an earlier primary.
  std::filesystem::remove_all(target.data_directory());
  Must(support::RunToSuccess(
      {.argv = {ProgramBeside(primary(), "initdb"), "--username=postgres", "--auth=trust",
                "--encoding=UTF8", "--locale=C", "--no-sync", target.data_directory()},
       .working_directory = target.socket_directory(),
       .user = support::ServerUser()},
      engine::Deadline::After(kPatience)));
  Must(target.StartAgain());
  receivers[1] = StartLogReceiver(target);

  // Until the subscription exists, nothing tells the target from a primary.
  Must(support::Sql(target.Url("postgres"), absl::StrFormat("create role %s", kServingRole)));
  const std::string schema = target.socket_directory() + "/schema";
  RunTool({ProgramBeside(target, "pg_dump"), "--format=custom", "--schema-only", "--file", schema,
           Url("halo")});
  RunTool({ProgramBeside(target, "pg_restore"), "--create", "--dbname", target.Url("postgres"),
           schema});
  Must(support::Sql(Url("halo"), "create publication halo_move for all tables"));
  Must(support::Sql(target.Url("halo") + kNoNotices, "create subscription halo_move connection '" +
                                                         Url("halo") + "' publication halo_move"));
  Must(support::Sql(target.Url("postgres"), absl::StrFormat("alter role %s login", kServingRole)));
  AwaitTrue("the subscriber has copied the tables", target.Url("halo"),
            "select bool_and(srsubstate = 'r') from pg_subscription_rel");
  return receivers;
}

void Pair::MoveToSubscriber() {
  const std::string old = Url("postgres");
  Must(support::Sql(old, absl::StrFormat("alter role %s nologin", kServingRole)));
  AwaitTrue("the replicas have left the old server", old,
            absl::StrFormat("select count(pg_terminate_backend(pid)) = 0 from pg_stat_activity "
                            "where usename = '%s'",
                            kServingRole));
  AwaitTrue("the subscriber has everything", old,
            absl::StrFormat("select confirmed_flush_lsn >= '%s' from pg_replication_slots "
                            "where slot_name = 'halo_move'",
                            Must(support::SqlValue(old, "select pg_current_wal_lsn()"))));
  Must(support::Sql(standby().Url("halo") + kNoNotices, "drop subscription halo_move"));
  primary_ = 1 - primary_;
}

void Pair::LeaveSnapshotOpen() {
  if (snapshot_ == nullptr || !snapshot_->Run("select").ok) {
    snapshot_ = std::make_unique<support::Session>(Url("halo"));
    if (const auto begun = snapshot_->Run("begin isolation level repeatable read; select");
        !begun.ok) {
      throw std::runtime_error("cannot take a snapshot: " + begun.message);
    }
  }
}

void Pair::SetClock(std::chrono::seconds offset) {
  const std::int64_t micros = std::chrono::microseconds(offset).count();
  std::fstream(clock_file_, std::ios::in | std::ios::out | std::ios::binary)
      .write(reinterpret_cast<const char*>(&micros), sizeof(micros));
  const auto ahead = [&] {
    const auto now = support::SqlValue(Url("postgres"), "select extract(epoch from now())::bigint");
    return std::stoll(now.value_or("0")) - engine::SystemClock().Now().micros / 1'000'000;
  };
  Await("Postgres shows the new time", [&] { return std::abs(ahead() - offset.count()) <= 1; });
}

}  // namespace soak
