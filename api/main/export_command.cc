#include "api/main/export_command.h"

#include <absl/strings/str_format.h>

#include "api/import/halos_export.h"
#include "api/import/hyperfleet.h"
#include "api/main/copy_ends.h"
#include "api/main/database_url.h"
#include "api/main/values.h"
#include "api/shadow/postgres_store.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/admin/dump.h"
#include "engine/sqlite/load.h"
#include "schemas/streams.h"

namespace api {
namespace {

struct ExportConfig {
  std::string data_dir;
  std::optional<engine::postgres::Options> database;
  std::string to_data_dir;  // It is empty if the target is HyperFleet.
  bool as_halos = false;
};

absl::StatusOr<ExportConfig> ReadExportConfig(const Settings& settings) {
  ExportConfig config;
  std::size_t format = 0;
  RETURN_IF_ERROR(ReadText(settings, "data-dir", config.data_dir));
  RETURN_IF_ERROR(ReadText(settings, "to-data-dir", config.to_data_dir));
  RETURN_IF_ERROR(ReadChoice(settings, "format", {"halo", "jsonl"}, format));
  config.as_halos = format == 1;
  ASSIGN_OR_RETURN(const bool has_database, HasDatabase(settings));
  const bool to_hyperfleet = settings.Find("to-hyperfleet-url-file").has_value();
  if (has_database != config.data_dir.empty() || to_hyperfleet != config.to_data_dir.empty() ||
      (to_hyperfleet && config.as_halos)) {
    return absl::InvalidArgumentError(std::string("export needs one source and one target\n") +
                                      kExportUsage);
  }
  if (has_database) {
    ASSIGN_OR_RETURN(config.database, ReadDirectDatabase(settings));
  }
  return config;
}

importing::Source DatabaseSource(const engine::postgres::Options& options) {
  return [options](engine::LoadSink& sink, engine::Timestamp, importing::Report& report) {
    const auto remarks =
        engine::postgres::DumpDatabase(schemas::Streams(), options, shadow::kPairsTable, sink);
    if (remarks.ok()) {
      report.LeaveOut(static_cast<std::uint64_t>(remarks->skipped_rows),
                      "shadow pairs, which `halo-shadow export-pairs` prints");
      if (remarks->live_replicas > 0) {
        report.notes.push_back(
            absl::StrFormat("%d replicas were running; what they write from now on is not copied",
                            remarks->live_replicas));
      }
    }
    return remarks.status();
  };
}

absl::StatusOr<importing::Report> ExportToStore(const importing::Source& source,
                                                const std::string& dir, bool is_dry_run) {
  std::unique_ptr<engine::Loader> target;
  if (is_dry_run) {
    RETURN_IF_ERROR(engine::sqlite::CheckLoadable(dir));
  } else {
    ASSIGN_OR_RETURN(target, engine::sqlite::BeginLoad(schemas::Streams(), dir));
  }
  ASSIGN_OR_RETURN(importing::Report report, importing::Import(source, target.get()));
  report.shows_digests = true;
  return report;
}

absl::StatusOr<importing::Report> ExportAsConfigured(const Settings& settings,
                                                     const ExportConfig& config, bool is_dry_run) {
  RETURN_IF_ERROR(config.database ? absl::OkStatus() : CheckIsDirectory(config.data_dir));
  RETURN_IF_ERROR(config.database ? CheckServerDatabase(*config.database)
                                  : CheckServerDirectory(config.data_dir));
  const importing::Source source =
      config.database ? DatabaseSource(*config.database) : DataDirectorySource(config.data_dir);
  if (config.to_data_dir.empty()) {
    ASSIGN_OR_RETURN(const auto kinds, ConfiguredKinds(settings));
    ASSIGN_OR_RETURN(const auto target,
                     OpenForeignDatabase(settings, "to-hyperfleet-url-file", true));
    return importing::ExportToHyperFleet(source, *target, kinds, is_dry_run);
  }
  RETURN_IF_ERROR(CheckOutside(config.to_data_dir, config.data_dir));
  return (config.as_halos ? importing::ExportToHalos : ExportToStore)(source, config.to_data_dir,
                                                                      is_dry_run);
}

}  // namespace

absl::StatusOr<std::string> RunExport(const Settings& settings) {
  ASSIGN_OR_RETURN(const ExportConfig config, ReadExportConfig(settings));
  return ReportOfCopy(settings, "export",
                      std::bind_front(ExportAsConfigured, std::cref(settings), std::cref(config)));
}

}  // namespace api
