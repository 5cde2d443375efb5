#include "tests/support/halo_server.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/status_macros.h"
#include "tests/support/spare_databases.h"

namespace support {
namespace {

constexpr char kToken[] = "4be07d19c3a85f62e9170cb4d8a36f25";
constexpr char kRole[] = "halo_app";

engine::Deadline StartDeadline() {
  return engine::Deadline::After(std::chrono::seconds(60));
}

absl::StatusOr<std::string> NewMigratedDatabase() {
  ASSIGN_OR_RETURN(std::string url, SharedCluster().CreateDatabase("halo"));
  RETURN_IF_ERROR(SharedCluster().CreateRole(kRole));
  ASSIGN_OR_RETURN(const auto directory, PrivateDirectory::Make());
  ASSIGN_OR_RETURN(const std::string file, directory->Write("owner-url", url));
  RETURN_IF_ERROR(RunToSuccess({.argv = {Program("halo-server"), "migrate", "--database-url-file",
                                         file, "--grant-to", kRole, "--new-store"}},
                               StartDeadline()));
  return url;
}

// A server with a signing key makes no store.
absl::Status MakeStoreForKeys(const TestStore& store, const std::vector<std::string>& flags) {
  const auto names_key = [](const std::string& flag) {
    return flag.find("-key-file") != std::string::npos;
  };
  if (store.data_dir().empty() || std::ranges::none_of(flags, names_key) ||
      std::filesystem::exists(store.data_dir() + "/halo.db")) {
    return absl::OkStatus();
  }
  return RunToSuccess(
      {.argv = {Program("halo-server"), "migrate", "--new-store", "--data-dir", store.data_dir()}},
      StartDeadline());
}

bool IsAboutCallers(const std::string& flag) {
  return flag.starts_with("--config") || flag.starts_with("--portal-config") ||
         flag.starts_with("--server-jwt-enabled") || flag.starts_with("--trusted-proxy-cidrs");
}

// Never destroyed, because a static store may end after it would.
SpareDatabases& TheSpareDatabases() {
  static auto* const spares = new SpareDatabases;
  return *spares;
}

}  // namespace

TestStore::~TestStore() {
  if (is_reusable_) {
    TheSpareDatabases().Add(owner_url_);
  }
}

absl::StatusOr<std::unique_ptr<TestStore>> TestStore::OnFiles() {
  std::unique_ptr<TestStore> store(new TestStore);
  ASSIGN_OR_RETURN(store->directory_, PrivateDirectory::Make());
  store->data_dir_ = store->directory_->path() + "/data";
  store->flags_ = {"--data-dir", store->data_dir_};
  return store;
}

absl::StatusOr<std::unique_ptr<TestStore>> TestStore::At(std::vector<std::string> flags) {
  std::unique_ptr<TestStore> store(new TestStore);
  ASSIGN_OR_RETURN(store->directory_, PrivateDirectory::Make());
  store->flags_ = std::move(flags);
  return store;
}

absl::StatusOr<std::unique_ptr<TestStore>> TestStore::OnPostgres(bool pooled) {
  std::unique_ptr<TestStore> store(new TestStore);
  ASSIGN_OR_RETURN(store->directory_, PrivateDirectory::Make());
  PostgresCluster& cluster = SharedCluster();
  ASSIGN_OR_RETURN(store->owner_url_, TheSpareDatabases().TakeEmptied());
  if (store->owner_url_.empty()) {
    ASSIGN_OR_RETURN(store->owner_url_, NewMigratedDatabase());
  }
  store->is_reusable_ = true;
  store->url_ = WithRole(store->owner_url_, kRole);
  if (pooled) {
    ASSIGN_OR_RETURN(store->bouncer_, PgBouncer::Start(cluster));
    store->url_ = store->bouncer_->Through(store->url_);
  }
  ASSIGN_OR_RETURN(const std::string file, store->directory_->Write("url", store->url_));
  store->flags_ = {"--database-url-file", file};
  return store;
}

absl::StatusOr<std::unique_ptr<TestStore>> TestStore::OnCluster(
    const PostgresCluster& cluster, const std::function<std::string(const std::string&)>& url) {
  std::unique_ptr<TestStore> store(new TestStore);
  ASSIGN_OR_RETURN(store->directory_, PrivateDirectory::Make());
  ASSIGN_OR_RETURN(store->owner_url_, cluster.CreateDatabase("halo"));
  ASSIGN_OR_RETURN(const std::string owner_file,
                   store->directory_->Write("owner-url", store->owner_url_));
  RETURN_IF_ERROR(RunToSuccess({.argv = {Program("halo-server"), "migrate", "--database-url-file",
                                         owner_file, "--new-store"}},
                               StartDeadline()));
  ASSIGN_OR_RETURN(const std::string database,
                   SqlValue(store->owner_url_, "select current_database()"));
  store->url_ = url(database);
  ASSIGN_OR_RETURN(const std::string file, store->directory_->Write("url", store->url_));
  store->flags_ = {"--database-url-file", file};
  return store;
}

std::string Program(const std::string& name) {
  return name == "halo" ? HALO_CLI : HALO_SERVER;
}

absl::StatusOr<Finished> RunHalo(const std::vector<std::string>& args) {
  std::vector<std::string> argv = {Program("halo")};
  argv.insert(argv.end(), args.begin(), args.end());
  return RunProcess({.argv = argv}, StartDeadline());
}

absl::StatusOr<std::unique_ptr<HaloServer>> HaloServer::Start(const TestStore& store,
                                                              const std::vector<std::string>& more,
                                                              const std::string& operator_name,
                                                              const std::string& program,
                                                              const std::vector<std::string>& env) {
  std::unique_ptr<HaloServer> server(new HaloServer);
  ASSIGN_OR_RETURN(const std::string admins,
                   store.directory().Write("admins", operator_name + ":" + kToken + "\n"));
  std::vector<std::string> argv = {
      program,       "serve", "--listen",           server->address_.text(),
      "--log-level", "warn",  "--admin-token-file", admins};
  argv.insert(argv.end(), store.flags().begin(), store.flags().end());
  argv.insert(argv.end(), more.begin(), more.end());
  if (std::ranges::none_of(more, IsAboutCallers)) {
    argv.emplace_back("--server-jwt-enabled=false");
  }
  // Older builds, which some tests run, ignore this variable but would refuse the flag.
  std::vector<std::string> variables = env;
  variables.emplace_back("HYPERFLEET_HEALTH_SHUTDOWN_DELAY=0");
  // Unless the test names a place for snapshots, each start is that of a new machine.
  if (std::ranges::none_of(env, [](const auto& one) { return one.starts_with("XDG_STATE_"); })) {
    ASSIGN_OR_RETURN(server->state_, PrivateDirectory::Make());
    variables.push_back("XDG_STATE_HOME=" + server->state_->path());
  }
  RETURN_IF_ERROR(MakeStoreForKeys(store, more));
  ASSIGN_OR_RETURN(server->process_, Process::Start({.argv = argv, .env = variables}));
  constexpr std::string_view kListening = "listening on ";
  ASSIGN_OR_RETURN(const std::string line,
                   server->process_->WaitForLine(kListening, StartDeadline()));
  server->url_ = line.substr(line.find(kListening) + kListening.size());
  return server;
}

HttpHeaders HaloServer::Admin() {
  return {{"Authorization", std::string("Bearer ") + kToken}};
}

void HaloServer::Kill() {
  process_->Signal(SIGKILL);
  process_->Wait(StartDeadline()).IgnoreError();
}

absl::Status HaloServer::Stop() {
  process_->Signal(SIGTERM);
  ASSIGN_OR_RETURN(const ExitStatus exit, process_->Wait(StartDeadline()));
  return exit.code == 0 ? absl::OkStatus()
                        : absl::InternalError(
                              absl::StrFormat("exit code %d: %s", exit.code, process_->Stderr()));
}

}  // namespace support
