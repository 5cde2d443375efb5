#include "api/main/import_command.h"

#include <algorithm>
#include <filesystem>

#include "api/import/halos.h"
#include "api/main/database_url.h"
#include "api/main/values.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/postgres/loader.h"
#include "engine/postgres/migrate.h"
#include "engine/sqlite/load.h"
#include "schemas/streams.h"

namespace api {
namespace {

struct ImportConfig {
  std::string from_data_dir;
  std::string data_dir;
  std::optional<engine::postgres::Options> database;
  bool auto_migrate = false;
  bool is_dry_run = false;
};

absl::StatusOr<ImportConfig> ReadImportConfig(const Settings& settings) {
  ImportConfig config;
  RETURN_IF_ERROR(ReadText(settings, "from-data-dir", config.from_data_dir));
  RETURN_IF_ERROR(ReadText(settings, "data-dir", config.data_dir));
  RETURN_IF_ERROR(ReadBool(settings, "auto-migrate", config.auto_migrate));
  RETURN_IF_ERROR(ReadBool(settings, "dry-run", config.is_dry_run));
  ASSIGN_OR_RETURN(const bool has_database, HasDatabase(settings));
  const int targets = int{has_database} + int{!config.data_dir.empty()};
  if (config.from_data_dir.empty() || targets > 1 || (targets == 0 && !config.is_dry_run)) {
    return absl::InvalidArgumentError(std::string("import needs one source and one target\n") +
                                      kImportUsage);
  }
  if (std::error_code error; !std::filesystem::is_directory(config.from_data_dir, error)) {
    return absl::FailedPreconditionError("import: " + config.from_data_dir + " is not a directory" +
                                         (error ? ": " + error.message() : ""));
  }
  if (has_database) {
    ASSIGN_OR_RETURN(config.database, ReadDirectDatabase(settings));
  }
  return config;
}

absl::StatusOr<importing::Source> OpenImportSource(const std::string& dir) {
  if (!engine::sqlite::HoldsStore(dir)) {
    return importing::OpenHalosDirectory(dir);
  }
  RETURN_IF_ERROR(importing::CheckNoHalosFiles(dir));
  return importing::Source([dir](engine::LoadSink& sink, engine::Timestamp, importing::Report&) {
    return engine::sqlite::DumpStore(dir, schemas::Streams(), sink);
  });
}

std::string ResolvedFolder(const std::string& path) {
  std::error_code error;
  return std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error) / "";
}

// A dry run only checks that the target is empty, and gets null.
absl::StatusOr<std::unique_ptr<engine::Loader>> OpenImportTarget(const ImportConfig& config) {
  if (config.database) {
    if (config.auto_migrate && !config.is_dry_run) {
      RETURN_IF_ERROR(engine::postgres::Migrate(*config.database).status());
    }
    auto loader = engine::postgres::BeginLoad(schemas::Streams(), *config.database);
    const bool would_migrate = config.auto_migrate && absl::IsNotFound(loader.status());
    if (!config.is_dry_run || !(loader.ok() || would_migrate)) {
      return loader;
    }
  } else if (!config.data_dir.empty()) {
    const std::string source = ResolvedFolder(config.from_data_dir);
    if (!GUARD("import.outside", !ResolvedFolder(config.data_dir).starts_with(source))) {
      return absl::FailedPreconditionError("--data-dir must be outside --from-data-dir");
    }
    if (!config.is_dry_run) {
      return engine::sqlite::BeginLoad(schemas::Streams(), config.data_dir);
    }
    RETURN_IF_ERROR(engine::sqlite::CheckLoadable(config.data_dir));
  }
  return nullptr;
}

absl::StatusOr<importing::Report> ImportAsConfigured(const ImportConfig& config) {
  ASSIGN_OR_RETURN(const auto source, OpenImportSource(config.from_data_dir));
  ASSIGN_OR_RETURN(const auto target, OpenImportTarget(config));
  return importing::Import(source, target.get());
}

}  // namespace

absl::StatusOr<std::string> RunImport(const Settings& settings) {
  std::size_t format = 0;
  RETURN_IF_ERROR(ReadChoice(settings, "output", {"text", "json"}, format));
  ASSIGN_OR_RETURN(const ImportConfig config, ReadImportConfig(settings));
  const auto report = ImportAsConfigured(config);
  if (!report.ok()) {
    // Names from the source must not control the terminal.
    std::string message = engine::MessageOf(report.status());
    std::ranges::replace_if(message, [](unsigned char c) { return c < ' '; }, ' ');
    return absl::FailedPreconditionError("import: " + message);
  }
  return format == 0 ? report->Text(config.is_dry_run) : report->Json(config.is_dry_run);
}

}  // namespace api
