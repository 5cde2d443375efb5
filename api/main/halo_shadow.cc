// halo-shadow replays mirrored model requests to a control and a candidate
// (docs/reference/halo-shadow.md).

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <iostream>

#include "api/common/terminal_text.h"
#include "api/http_client/authorities.h"
#include "api/main/database_url.h"
#include "api/main/shutdown_limit.h"
#include "api/main/signals.h"
#include "api/server/async_log.h"
#include "api/shadow/file_store.h"
#include "api/shadow/postgres_store.h"
#include "api/shadow/service.h"
#include "engine/base/cures.h"
#include "engine/base/disk.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/admin/sql_pool.h"
#include "engine/postgres/client/authorities.h"
#include "engine/postgres/migrate.h"
#include "engine/postgres/postgres.h"

namespace api::shadow {
namespace {

absl::Status PrintLine(std::string_view line) {
  std::cout << line << '\n' << std::flush;
  return std::cout ? absl::OkStatus() : engine::DiskError("cannot write the output");
}

absl::Status PrintPair(std::string_view row) {
  return PrintLine(PrintableJson(row));
}

absl::StatusOr<engine::postgres::Options> DatabaseOptions(const Config& config) {
  ASSIGN_OR_RETURN(const Settings settings,
                   Settings::Load({{"database-url-file", config.database_url_file}}, {}));
  ASSIGN_OR_RETURN(engine::postgres::Options options, ReadDatabase(settings));
  options.insecure_tls = config.database_insecure_tls;
  options.application_name = "halo-shadow";
  return options;
}

absl::StatusOr<std::unique_ptr<ShadowStore>> OpenStore(const Config& config) {
  if (config.database_url_file.empty()) {
    return OpenFileStore(config.out, config.budget_scope);
  }
  ASSIGN_OR_RETURN(const auto options, DatabaseOptions(config));
  if (config.auto_migrate) {
    ASSIGN_OR_RETURN(const auto applied, engine::postgres::Migrate(options));
    for (const std::string& name : applied) {
      engine::Log(engine::Severity::kInfo, "applied migration", {{"migration", name}});
    }
  }
  ASSIGN_OR_RETURN(auto database, engine::postgres::OpenSqlPool(options));
  return OpenPostgresStore(std::move(database), config.budget_scope, config.keys.id());
}

absl::Status ServeJobs(const Config& config) {
  Signals signals;
  const AsyncLog log;
  ShutdownLimit limit;
  ASSIGN_OR_RETURN(const auto store, OpenStore(config));
  Service service(config, *store);
  signals.Arm();
  ASSIGN_OR_RETURN(const std::string address, service.Start());
  PrintLine("listening on http://" + address).IgnoreError();
  const int number = signals.Wait();
  limit.Start(engine::Deadline::After(std::chrono::seconds(25)));
  service.Drain(std::chrono::seconds(number == SIGINT ? 0 : 5));
  return absl::OkStatus();
}

absl::Status RunCommand(const Config& config) {
  if (!config.message.empty()) {
    return PrintLine(config.message);
  }
  if (config.command == Config::kDecryptPairs) {
    return DecryptPairs(config.input, config.keys, config.allow_plaintext, PrintPair);
  }
  if (config.command == Config::kExportPairs) {
    ASSIGN_OR_RETURN(auto options, DatabaseOptions(config));
    options.connect_attempts = 1;
    engine::SetLogLevel(engine::Severity::kError);
    ASSIGN_OR_RETURN(const auto database, engine::postgres::OpenSqlPool(options));
    return ExportPairs(*database, PrintPair);
  }
  return ServeJobs(config);
}

}  // namespace
}  // namespace api::shadow

int main(int argc, char** argv) {
  try {
    engine::UseCommandLineCures();
    api::TrustAuthoritiesOf(getenv);
    engine::postgres::SetMachineAuthorityFile(getenv("SSL_CERT_FILE"));
    const std::vector<std::string> args(argv + 1, argv + argc);
    const auto config = api::shadow::ReadConfig(args, getenv);
    const absl::Status status = config.ok() ? api::shadow::RunCommand(*config) : config.status();
    if (status.ok()) {
      return 0;
    }
    std::fprintf(stderr, "error: %s\n", engine::MessageOf(status).c_str());
    return absl::IsInvalidArgument(config.status()) ? 2 : 1;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "error: %s\n", error.what());
    return 1;
  }
}
