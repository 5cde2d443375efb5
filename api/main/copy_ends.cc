#include "api/main/copy_ends.h"

#include <filesystem>

#include "api/common/text_file.h"
#include "api/main/values.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/admin/foreign.h"
#include "engine/postgres/admin/inspect.h"
#include "engine/sqlite/load.h"
#include "schemas/server_store.h"
#include "schemas/streams.h"

namespace api {
namespace {

std::string ResolvedFolder(const std::string& path) {
  std::error_code error;
  return std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error) / "";
}

}  // namespace

absl::StatusOr<std::unique_ptr<engine::SqlTransaction>> OpenForeignDatabase(
    const Settings& settings, const char* flag, bool writes) {
  engine::postgres::Options options;
  options.application_name = "halo-server";
  ASSIGN_OR_RETURN(options.url, ReadTextFile(settings.Find(flag)->text));
  RETURN_IF_ERROR(ReadBool(settings, "database-insecure-tls", options.insecure_tls));
  auto database = engine::postgres::BeginForeign(options, writes);
  RETURN_IF_ERROR(importing::At(std::string("--") + flag, database.status()));
  return database;
}

absl::StatusOr<projections::Registry> ConfiguredKinds(const Settings& settings) {
  return settings.has_file() && settings.file()->entities
             ? projections::Registry::Create(*settings.file()->entities)
             : projections::Registry::Stock();
}

importing::Source DataDirectorySource(const std::string& dir) {
  return [dir](engine::LoadSink& sink, engine::Timestamp, importing::Report&) {
    return engine::sqlite::DumpStore(dir, schemas::Streams(), sink);
  };
}

absl::Status CheckServerDatabase(engine::postgres::Options options) {
  options.connect_attempts = 1;  // The copy waits for a database that is away.
  return schemas::CheckServerStore(engine::postgres::ReadCatalogue(std::move(options)));
}

absl::Status CheckServerDirectory(const std::string& dir) {
  return schemas::CheckServerStore(engine::sqlite::ReadStoppedCatalogue(dir));
}

absl::Status CheckIsDirectory(const std::string& dir) {
  std::error_code error;
  return std::filesystem::is_directory(dir, error)
             ? absl::OkStatus()
             : absl::FailedPreconditionError(dir + " is not a directory" +
                                             (error ? ": " + error.message() : ""));
}

absl::Status CheckOutside(const std::string& target, const std::string& source) {
  return source.empty() || GUARD("import.outside",
                                 !ResolvedFolder(target).starts_with(ResolvedFolder(source)))
             ? absl::OkStatus()
             : absl::FailedPreconditionError("the target must be outside the source directory");
}

absl::StatusOr<std::string> ReportOfCopy(
    const Settings& settings, const std::string& command,
    const std::function<absl::StatusOr<importing::Report>(bool is_dry_run)>& copy) {
  std::size_t format = 0;
  bool is_dry_run = false;
  RETURN_IF_ERROR(ReadChoice(settings, "output", {"text", "json"}, format));
  RETURN_IF_ERROR(ReadBool(settings, "dry-run", is_dry_run));
  const auto report = copy(is_dry_run);
  if (!report.ok()) {
    return absl::FailedPreconditionError(command + ": " +
                                         importing::OnOneLine(engine::MessageOf(report.status())));
  }
  return format == 0 ? report->Text(is_dry_run) : report->Json(is_dry_run);
}

}  // namespace api
