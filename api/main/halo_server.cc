// halo-server: the API server, and what brings its database up to date.

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <memory>
#include <string>
#include <utility>

#include <CLI/CLI.hpp>
#include <absl/strings/str_format.h>
#include <sys/resource.h>

#include "api/common/nearest.h"
#include "api/common/version.h"
#include "api/http_client/authorities.h"
#include "api/main/command_flags.h"
#include "api/main/database_metrics.h"
#include "api/main/export_command.h"
#include "api/main/halos_flags.h"
#include "api/main/import_command.h"
#include "api/main/mirror_config.h"
#include "api/main/new_store.h"
#include "api/main/serve_config.h"
#include "api/main/settings.h"
#include "api/main/shutdown_limit.h"
#include "api/main/signals.h"
#include "api/main/unimported.h"
#include "api/main/variables.h"
#include "api/server/async_log.h"
#include "api/server/server.h"
#include "engine/base/cures.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/memory/memory.h"
#include "engine/postgres/admin/inspect.h"
#include "engine/postgres/admin/migrations.h"
#include "engine/postgres/client/authorities.h"
#include "engine/postgres/migrate.h"
#include "engine/postgres/postgres.h"
#include "engine/sqlite/backend.h"
#include "engine/sqlite/catalogue.h"
#include "schemas/server_store.h"
#include "schemas/streams.h"

namespace api {
namespace {

constexpr int kFailure = 1;
constexpr int kWrongUse = 2;

std::string VersionText() {
  return absl::StrFormat("halo-server %s (commit %s, %s)", kVersion, kCommit, kBuildTime);
}

int Fail(const absl::Status& why, int code) {
  std::fprintf(stderr, "error: %s\n", engine::MessageOf(why).c_str());
  return code;
}

// A restart corrects no setting, but a file that cannot be read may appear.
int FailOfSettings(const absl::Status& why) {
  return Fail(why, absl::IsNotFound(why) ? kFailure : kWrongUse);
}

// Once a command has begun its work, only kInvalidArgument blames a setting.
int FailOfWork(const absl::Status& why) {
  return Fail(why, absl::IsInvalidArgument(why) ? kWrongUse : kFailure);
}

absl::Status MigrateFirst(const ServeConfig& config, bool may_make_store) {
  if (!config.auto_migrate) {
    return absl::OkStatus();
  }
  std::vector<std::string> applied;
  if (may_make_store) {
    ASSIGN_OR_RETURN(applied, engine::postgres::Migrate(config.direct_database));
  } else {
    ASSIGN_OR_RETURN(const auto store, engine::postgres::MigrateStore(config.direct_database, "",
                                                                      /*is_new_store=*/false));
    applied = store.applied;
  }
  for (const std::string& name : applied) {
    engine::Log(engine::Severity::kInfo, "applied migration", {{"migration", name}});
  }
  return absl::OkStatus();
}

// Whether connecting has failed and no server has been accepted yet.
bool HasOnlyFailed(const engine::postgres::Stats& stats) {
  using engine::postgres::DbError;
  const auto failures = stats.errors(DbError::kConnect) + stats.errors(DbError::kLost) +
                        stats.errors(DbError::kTimeout);
  const bool left_a_standby =
      std::cmp_greater(stats.connects.load(), stats.open_connections.load());
  return (failures > 0 || left_a_standby) && stats.facts().empty();
}

// Lets /metrics and /readyz show what the Postgres backend sees.
void ShareDatabaseStats(ServeConfig& config) {
  auto stats = std::make_shared<engine::postgres::Stats>();
  auto migration = std::make_shared<engine::postgres::Stats>();
  config.database.stats = stats;
  config.direct_database.stats = migration;
  config.server.backend_metrics = [stats](Samples& samples) { AddDatabase(*stats, samples); };
  config.server.backend_facts = [stats] { return stats->facts(); };
  config.server.store_is_away = [stats, migration] {
    return HasOnlyFailed(*stats) || HasOnlyFailed(*migration);
  };
}

absl::StatusOr<std::unique_ptr<engine::Engine>> OpenEngine(const Settings& settings,
                                                           const ServeConfig& config) {
  switch (config.backend) {
    case Backend::kMemory:
      return engine::memory::Open(schemas::Streams());
    case Backend::kFile: {
      RETURN_IF_ERROR(CheckNoHalosDataBeside(config.data_dir));
      RETURN_IF_ERROR(CheckDataDirectory(config.data_dir, MayMakeStore(settings)));
      RETURN_IF_ERROR(schemas::CheckServerStore(engine::file::ReadCatalogue(config.data_dir)));
      engine::file::Options options;
      options.dir = config.data_dir;
      return engine::file::Open(schemas::Streams(), std::move(options));
    }
    case Backend::kPostgres:
      break;
  }
  const auto stored = engine::postgres::ReadCatalogue(config.database, config.database.stats);
  // Open would wait for the database a second time. It explains other failures better.
  RETURN_IF_ERROR(absl::IsUnavailable(stored.status()) ? stored.status()
                                                       : schemas::CheckServerStore(stored));
  RETURN_IF_ERROR(MigrateFirst(config, MayMakeStore(settings)));
  ASSIGN_OR_RETURN(auto engine, engine::postgres::Open(schemas::Streams(), config.database));
  RETURN_IF_ERROR(HandleHyperFleetTables(settings, config.direct_database, engine->journal()));
  return engine;
}

// How many connections may be open at once. Each takes a file of the process, of which it may have
// only 1024 unless it asks for more; some are left for the store and for the other listeners, or
// clients that only connect would keep the store from opening its files.
std::size_t ConnectionLimit(std::size_t wanted) {
  constexpr rlim_t kOwnFiles = 512;
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) {
    return wanted;
  }
  const rlim_t before = files.rlim_cur;
  files.rlim_cur = files.rlim_max;
  const rlim_t limit = setrlimit(RLIMIT_NOFILE, &files) == 0 ? files.rlim_max : before;
  const rlim_t left = limit > 2 * kOwnFiles ? limit - kOwnFiles : limit / 2;
  return static_cast<std::size_t>(std::min<rlim_t>(left, wanted));
}

void LogStart(const Settings& settings, const ServeConfig& config, const engine::Engine& engine) {
  engine::Log(engine::Severity::kInfo, "starting",
              {{"commit", kCommit}, {"backend", engine.backend()}, {"config", settings.path()}});
  std::vector<engine::LogField> given;
  for (const Settings::Line& line : settings.Dump()) {
    given.emplace_back(line.name, line.text);
  }
  engine::LogFields(engine::Severity::kInfo, "configuration", given);
  for (const auto* list : {&settings.without_effect(), &config.without_effect}) {
    for (const std::string& setting : *list) {
      engine::Log(engine::Severity::kWarning, "setting has no effect", {{"setting", setting}});
    }
  }
  for (const std::string& warning : config.warnings) {
    engine::Log(engine::Severity::kWarning, warning, {});
  }
  for (const std::string& schema : config.server.of<ResourcesCapability>().spec_schemas.missing()) {
    engine::Log(engine::Severity::kWarning, "spec schema is missing: any object is accepted",
                {{"schema", schema}});
  }
  if (config.server.of<CredentialsCapability>().tokens.empty()) {
    engine::Log(engine::Severity::kInfo,
                "no --admin-token-file: operator routes refuse every request", {});
  }
}

// What is left to do when the last answer went out takes milliseconds, unless somebody else holds
// it up.
constexpr engine::Duration kCleanUpTime = std::chrono::seconds(3);
// And what a collector of traces may take for those that are left.
constexpr engine::Duration kFlushTime = std::chrono::seconds(5);

void LogListeners(const Server& server) {
  engine::Log(engine::Severity::kInfo, "answering probes", {{"address", server.address()}});
  for (const std::string* other : {&server.metrics_address(), &server.health_address()}) {
    if (!other->empty()) {
      engine::Log(engine::Severity::kInfo, "also listening", {{"address", *other}});
    }
  }
}

int Serve(const Settings& settings, Signals& signals) {
  auto config = ReadServeConfig(settings);
  if (!config.ok()) {
    return FailOfSettings(config.status());
  }
  config->server.transport.max_connections =
      ConnectionLimit(config->server.transport.max_connections);
  ShutdownLimit limit;
  if (config->backend == Backend::kPostgres) {
    ShareDatabaseStats(*config);
  }
  const auto mirror = ConfigureMirror(settings, config->server);
  if (!mirror.ok()) {
    return FailOfSettings(mirror.status());
  }
  const engine::Duration shutdown_timeout = config->shutdown_timeout;
  const char* const scheme = config->server.tls == nullptr ? "http" : "https";
  const std::shared_ptr<Tracer> tracer = StartTracer(config->tracing);
  config->server.tracer = tracer;
  absl::StatusOr<std::unique_ptr<engine::Engine>> engine;  // Outlives the server.
  const auto server = Server::Listen(config->server);
  if (!server.ok()) {
    return Fail(server.status(), kFailure);
  }
  LogListeners(**server);
  engine = OpenEngine(settings, *config);
  if (!engine.ok()) {
    return Fail(engine.status(), kFailure);
  }
  LogStart(settings, *config, **engine);
  if (const absl::Status status = (*server)->Serve(**engine); !status.ok()) {
    return FailOfWork(status);
  }
  if (*mirror != nullptr) {
    (*mirror)->Start((*server)->host());
  }
  signals.Arm();
  std::printf("listening on %s://%s\n", scheme, (*server)->address().c_str());
  std::fflush(stdout);
  const int number = signals.Wait([&server] { (*server)->ReloadPolicy(); });
  engine::Log(engine::Severity::kInfo, "shutting down", {{"signal", number}});
  const engine::Duration flush_time = tracer == nullptr ? engine::Duration(0) : kFlushTime;
  // Ctrl-C comes from a terminal, where no load balancer needs time to notice.
  const engine::Duration delay =
      number == SIGINT ? engine::Duration(0) : config->server.drain_grace;
  limit.Start(engine::Deadline::After(delay + shutdown_timeout + flush_time + kCleanUpTime));
  const bool whole = (*server)->Drain(engine::Deadline::After(delay + shutdown_timeout), delay);
  if (tracer != nullptr) {
    tracer->Flush(engine::Deadline::After(flush_time));
  }
  engine::Log(engine::Severity::kInfo, "shut down", {{"all_answered", whole}});
  return 0;
}

absl::Status ChangeReadingRoles(const MigrateConfig& config) {
  if (!config.revoke_read_from.empty()) {
    RETURN_IF_ERROR(engine::postgres::GrantReading(config.database, config.revoke_read_from, {}));
    std::printf("revoked reading from %s\n", config.revoke_read_from.c_str());
  }
  if (!config.grant_read_to.empty()) {
    RETURN_IF_ERROR(
        engine::postgres::GrantReading(config.database, config.grant_read_to, config.read_streams));
    std::printf("granted reading to %s\n", config.grant_read_to.c_str());
  }
  return absl::OkStatus();
}

int RunMigrate(const Settings& settings) {
  const auto config = ReadMigrateConfig(settings);
  if (!config.ok()) {
    return FailOfSettings(config.status());
  }
  if (!config->data_dir.empty()) {
    const auto report = MigrateDataDirectory(config->data_dir, config->new_store);
    std::fputs(report.value_or("").c_str(), stdout);
    return report.ok() ? 0 : Fail(report.status(), kFailure);
  }
  const auto store =
      engine::postgres::MigrateStore(config->database, config->grant_to, config->new_store);
  if (!store.ok()) {
    return Fail(store.status(), kFailure);
  }
  for (const std::string& name : store->applied) {
    std::printf("applied %s\n", name.c_str());
  }
  if (store->applied.empty()) {
    std::printf("nothing to apply\n");
  }
  std::printf("the store is in the schema \"%s\"\n", store->schema.c_str());
  if (!config->grant_to.empty()) {
    std::printf("granted to %s\n", config->grant_to.c_str());
  }
  if (const absl::Status changed = ChangeReadingRoles(*config); !changed.ok()) {
    return Fail(changed, kFailure);
  }
  std::printf("database schema at v%d\n", engine::postgres::EmbeddedMigrations().back().version);
  return 0;
}

int PrintReport(const absl::StatusOr<std::string>& report) {
  if (!report.ok()) {
    return FailOfWork(report.status());
  }
  std::fputs(report->c_str(), stdout);
  return 0;
}

int Run(const CommandFlags& flags, const std::function<int(const Settings&)>& command) {
  auto settings = Settings::Load(flags.Given(), ReadEnvironment(), UsualConfigFiles());
  if (!settings.ok()) {
    return FailOfSettings(settings.status());
  }
  const auto log = ReadLogConfig(*settings);
  if (!log.ok()) {
    return FailOfSettings(log.status());
  }
  engine::SetLogLevel(log->level);
  engine::SetLogFormat(log->format);
  const AsyncLog async_log(log->output);
  return command(*settings);
}

// Names the first word that means nothing, with a suggestion, or else repeats the parser.
std::string ExplainWrongUse(const CLI::App& command, const CLI::ParseError& error) {
  const std::vector<std::string> left = command.remaining();
  const bool is_flag = !left.empty() && left[0].starts_with("--");
  if (left.empty() || (!is_flag && command.get_parent() != nullptr)) {
    return error.what();
  }
  const std::string word = left[0].substr(0, left[0].find('='));
  if (is_flag && command.get_parent() == nullptr) {
    return "flags need a command before them, as in `halo-server serve " + word + " ...`";
  }
  std::vector<std::string> known;
  for (const CLI::Option* option : command.get_options()) {
    known.push_back(option->get_name());
  }
  for (const CLI::App* inner : command.get_subcommands(nullptr)) {
    known.push_back(inner->get_name());
  }
  return (is_flag ? "there is no flag `" : "there is no command `") + word + "`" +
         DidYouMean(word, known);
}

void PrintWrongUse(const CLI::App& app, const CLI::ParseError& error) {
  const std::vector<CLI::App*> chosen = app.get_subcommands();
  const std::string help =
      chosen.empty() ? "\n" + app.help()
                     : "Run `halo-server " + chosen[0]->get_name() + " --help` for usage.\n";
  std::fprintf(stderr, "error: %s\n%s",
               ExplainWrongUse(chosen.empty() ? app : *chosen[0], error).c_str(), help.c_str());
}

int Main(int argc, char** argv) {
  Signals signals;
  CLI::App app("Halo: an event-sourced control-plane store and server", "halo-server");
  app.set_version_flag("--version", VersionText());
  app.footer("example: halo-server serve --data-dir ./halo-data");
  app.require_subcommand(1);
  CLI::App* serve = app.add_subcommand("serve", "serve the API");
  serve->footer(
      "Every flag can also be given as HALO_<FLAG> in the environment.\n"
      "example: halo-server serve --listen 127.0.0.1:8080 --database-url-file url.txt");
  CommandFlags serve_flags(*serve, kServeCommand);
  CLI::App* migrate = app.add_subcommand("migrate", "make a store, or bring its schema up to date");
  migrate->footer("example: halo-server migrate --database-url-file url.txt --grant-to halo_app");
  const CommandFlags migrate_flags(*migrate, kMigrateCommand);
  CLI::App* importer = app.add_subcommand(
      "import", "copy the data of Halo, Halos or HyperFleet into an empty store");
  importer->footer(
      "example: halo-server import --from-data-dir ./halo-data --database-url-file url.txt");
  const CommandFlags import_flags(*importer, kImportCommand);
  CLI::App* exporter = app.add_subcommand(
      "export", "copy the store to a data directory, to Halos' files or to HyperFleet");
  exporter->footer("example: halo-server export --database-url-file url.txt --to-data-dir ./copy");
  const CommandFlags export_flags(*exporter, kExportCommand);
  CLI::App* version = app.add_subcommand("version", "print the version");
  version->footer("example: halo-server version");
  std::vector<std::string> words = InOurSyntax({argv + std::min(argc, 1), argv + argc});
  serve_flags.AddHalosFlags(*serve, words);
  if (!words.empty() && words[0] == "help") {
    words.erase(words.begin());
    words.emplace_back("--help");
  }
  std::ranges::reverse(words);  // CLI11 reads them from the end.
  try {
    app.parse(words);
  } catch (const CLI::Success& success) {
    return app.exit(success);
  } catch (const CLI::ParseError& error) {
    PrintWrongUse(app, error);
    if (importer->parsed() || exporter->parsed()) {
      std::fprintf(stderr, "%s\n", importer->parsed() ? kImportUsage : kExportUsage);
    }
    return kWrongUse;
  }
  if (version->parsed()) {
    std::printf("%s\n", VersionText().c_str());
    return 0;
  }
  if (serve->parsed()) {
    return Run(serve_flags, [&](const Settings& settings) { return Serve(settings, signals); });
  }
  if (migrate->parsed()) {
    return Run(migrate_flags, RunMigrate);
  }
  const auto copy = importer->parsed() ? RunImport : RunExport;
  return Run(importer->parsed() ? import_flags : export_flags,
             [copy](const Settings& settings) { return PrintReport(copy(settings)); });
}

}  // namespace
}  // namespace api

int main(int argc, char** argv) {
  try {
    engine::UseCommandLineCures();
    api::TrustAuthoritiesOf(getenv);
    engine::postgres::SetMachineAuthorityFile(getenv("SSL_CERT_FILE"));
    return api::Main(argc, argv);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "error: %s\n", error.what());
    return 1;
  }
}
