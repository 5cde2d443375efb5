#include "api/main/unimported.h"

#include <algorithm>
#include <filesystem>

#include "api/import/foreign_tables.h"
#include "api/import/hyperfleet.h"
#include "api/import/hyperfleet_tables.h"
#include "api/main/copy_ends.h"
#include "api/main/values.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/admin/foreign.h"
#include "engine/postgres/admin/loader.h"
#include "schemas/streams.h"

namespace api {
namespace {

absl::StatusOr<bool> HasRecords(engine::Journal& journal) {
  ASSIGN_OR_RETURN(const auto tails,
                   journal.Tails(engine::Deadline::After(std::chrono::seconds(30))));
  return std::ranges::any_of(tails, [](const auto& tail) { return Raw(tail.position) > 0; });
}

absl::Status ImportBeside(const Settings& settings, const engine::postgres::Options& database,
                          engine::SqlTransaction& tables) {
  ASSIGN_OR_RETURN(const auto kinds, ConfiguredKinds(settings));
  ASSIGN_OR_RETURN(const auto target, engine::postgres::BeginLoad(schemas::Streams(), database));
  const auto source = importing::WhileUnused(tables, importing::HyperFleetSource(tables, kinds));
  ASSIGN_OR_RETURN(const auto report, importing::Import(source, target.get()));
  engine::Log(engine::Severity::kInfo, "imported HyperFleet's tables",
              {{"report", report.Text(/*is_dry_run=*/false)}});
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckNoHalosDataBeside(const std::string& dir) {
  std::error_code error;
  const std::filesystem::path folder = (std::filesystem::path(dir) / "").parent_path();
  for (const char* name : {"killswitch.jsonl", "devices.jsonl", "session-revocations.jsonl"}) {
    const std::filesystem::path file = folder.parent_path() / name;
    if (GUARD_AGAINST("start.halos-beside", exists(file, error) && !exists(folder, error))) {
      return absl::FailedPreconditionError(
          file.string() +
          " is data of Halos, and a new store would lack its kills and revocations; "
          "import it (in the chart, set halo.importHalosData), or create " +
          dir + " to start empty");
    }
  }
  return absl::OkStatus();
}

absl::Status HandleHyperFleetTables(const Settings& settings,
                                    const engine::postgres::Options& database,
                                    engine::Journal& journal) {
  enum : std::uint8_t { kRefuse, kImport, kIgnore };
  // Only a server with HyperFleet's kind of configuration stands in for it.
  std::size_t choice = settings.has_file() ? kRefuse : kIgnore;
  RETURN_IF_ERROR(
      ReadChoice(settings, "hyperfleet-tables", {"refuse", "import", "ignore"}, choice));
  if (choice == kIgnore || HasRecords(journal).value_or(false)) {
    if (choice == kImport) {
      engine::Log(engine::Severity::kInfo,
                  "HyperFleet's tables are not imported, because the journal has records", {});
    }
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const auto tables, engine::postgres::BeginForeign(database, /*writes=*/false));
  const absl::StatusOr<bool> has_resources = importing::HasHyperFleetResources(*tables);
  RETURN_IF_ERROR(importing::At("--hyperfleet-tables", has_resources.status()));
  if (GUARD("start.hyperfleet-beside", !*has_resources)) {
    return absl::OkStatus();
  }
  const absl::Status status =
      choice == kImport
          ? importing::At("import", ImportBeside(settings, database, *tables))
          : absl::FailedPreconditionError(
                "the database has HyperFleet's resources, and Halo would serve none of them; stop "
                "HyperFleet and give --hyperfleet-tables=import (in the chart, set "
                "halo.importHyperFleetData), or give --hyperfleet-tables=ignore to start empty");
  // Another replica may have been first.
  return HasRecords(journal).value_or(false) ? absl::OkStatus() : status;
}

}  // namespace api
