#include "api/main/import_command.h"

#include "api/import/foreign_tables.h"
#include "api/import/halos.h"
#include "api/import/hyperfleet.h"
#include "api/main/copy_ends.h"
#include "api/main/database_url.h"
#include "api/main/values.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/admin/loader.h"
#include "engine/postgres/migrate.h"
#include "engine/sqlite/load.h"
#include "engine/sqlite/moved_mark.h"
#include "schemas/streams.h"

namespace api {
namespace {

struct ImportConfig {
  std::string from_data_dir;  // It is empty if the source is a database.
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
  const int sources = int{!config.from_data_dir.empty()} +
                      int{settings.Find("from-halos-url-file").has_value()} +
                      int{settings.Find("from-hyperfleet-url-file").has_value()};
  if (sources != 1 || targets > 1 || (targets == 0 && !config.is_dry_run)) {
    return absl::InvalidArgumentError(std::string("import needs one source and one target\n") +
                                      kImportUsage);
  }
  if (has_database) {
    ASSIGN_OR_RETURN(config.database, ReadDirectDatabase(settings));
  }
  return config;
}

// A dry run only checks that the target is empty, and gets null.
absl::StatusOr<std::unique_ptr<engine::Loader>> OpenImportTarget(const ImportConfig& config) {
  if (config.database) {
    RETURN_IF_ERROR(CheckServerDatabase(*config.database));
    if (config.auto_migrate && !config.is_dry_run) {
      RETURN_IF_ERROR(engine::postgres::Migrate(*config.database).status());
    }
    auto loader = engine::postgres::BeginLoad(schemas::Streams(), *config.database);
    const bool would_migrate = config.auto_migrate && absl::IsNotFound(loader.status());
    if (!config.is_dry_run || !(loader.ok() || would_migrate)) {
      return loader;
    }
  } else if (!config.data_dir.empty()) {
    RETURN_IF_ERROR(CheckOutside(config.data_dir, config.from_data_dir));
    if (!config.is_dry_run) {
      return engine::sqlite::BeginLoad(schemas::Streams(), config.data_dir);
    }
    RETURN_IF_ERROR(engine::sqlite::CheckLoadable(config.data_dir));
  }
  return nullptr;
}

absl::StatusOr<importing::Report> ImportFrom(const importing::Source& source,
                                             const ImportConfig& config) {
  ASSIGN_OR_RETURN(const auto target, OpenImportTarget(config));
  return importing::Import(source, target.get());
}

absl::StatusOr<importing::Report> MoveStore(const engine::sqlite::Directory& directory,
                                            const ImportConfig& config) {
  const std::string& dir = directory.path();
  RETURN_IF_ERROR(engine::sqlite::CheckNotMoved(dir));
  RETURN_IF_ERROR(CheckServerDirectory(dir));
  const auto source = [&directory](engine::LoadSink& sink, engine::Timestamp, importing::Report&) {
    return engine::sqlite::DumpStore(directory, schemas::Streams(), sink);
  };
  ASSIGN_OR_RETURN(const auto target, OpenImportTarget(config));
  if (config.is_dry_run || directory.IsWritable()) {
    return importing::Import(source, target.get(),
                             std::bind_front(engine::sqlite::CommitMove, std::cref(directory)));
  }
  ASSIGN_OR_RETURN(importing::Report report, importing::Import(source, target.get()));
  report.notes.push_back("do not serve the source again, which could not be marked as moved: " +
                         dir + " is read-only");
  return report;
}

absl::StatusOr<importing::Report> ImportFromDirectory(const ImportConfig& config) {
  const std::string& dir = config.from_data_dir;
  RETURN_IF_ERROR(CheckIsDirectory(dir));
  if (!engine::sqlite::HoldsStore(dir)) {
    RETURN_IF_ERROR(importing::CheckHasHalosFiles(dir));
    ASSIGN_OR_RETURN(const auto source, importing::OpenHalosDirectory(dir));
    return ImportFrom(source, config);
  }
  RETURN_IF_ERROR(importing::CheckNoHalosFiles(dir));
  using engine::sqlite::Directory;
  ASSIGN_OR_RETURN(const Directory directory,
                   config.is_dry_run ? Directory::OpenStopped(dir) : Directory::OpenForMoving(dir));
  return MoveStore(directory, config);
}

// A dry run loses nothing, so it may read a database that is in use.
absl::StatusOr<importing::Report> ImportFromDatabase(engine::SqlTransaction& database,
                                                     const importing::Source& source,
                                                     const ImportConfig& config) {
  return ImportFrom(config.is_dry_run ? source : importing::WhileUnused(database, source), config);
}

absl::StatusOr<importing::Report> ImportAsConfigured(const Settings& settings,
                                                     const ImportConfig& config) {
  if (!config.from_data_dir.empty()) {
    return ImportFromDirectory(config);
  }
  if (settings.Find("from-halos-url-file")) {
    ASSIGN_OR_RETURN(const auto tables,
                     OpenForeignDatabase(settings, "from-halos-url-file", false));
    ASSIGN_OR_RETURN(const auto source, importing::OpenHalosDatabase(*tables));
    return ImportFromDatabase(*tables, source, config);
  }
  ASSIGN_OR_RETURN(const auto kinds, ConfiguredKinds(settings));
  ASSIGN_OR_RETURN(const auto database,
                   OpenForeignDatabase(settings, "from-hyperfleet-url-file", false));
  return ImportFromDatabase(*database, importing::HyperFleetSource(*database, kinds), config);
}

}  // namespace

absl::StatusOr<std::string> RunImport(const Settings& settings) {
  ASSIGN_OR_RETURN(const ImportConfig config, ReadImportConfig(settings));
  return ReportOfCopy(settings, "import",
                      [&](bool) { return ImportAsConfigured(settings, config); });
}

}  // namespace api
