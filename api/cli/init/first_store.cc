// Makes the store of a new installation, or finds the one that is there.

#include "api/cli/init/setup.h"
#include "api/cli/store/storage.h"
#include "api/cli/store/store.h"
#include "api/import/hyperfleet.h"
#include "api/import/hyperfleet_tables.h"
#include "api/import/import.h"
#include "engine/base/log_sink.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/admin/foreign.h"
#include "engine/postgres/admin/inspect.h"
#include "engine/postgres/admin/loader.h"
#include "engine/postgres/migrate.h"
#include "engine/sqlite/load.h"
#include "schemas/server_store.h"
#include "schemas/streams.h"

namespace api::cli::init {
namespace {

absl::StatusOr<std::string> IdOfExistingStore(const StorageFlags& flags) {
  ASSIGN_OR_RETURN(const auto store, OpenStore(flags));
  ASSIGN_OR_RETURN(const engine::Branch branch, ReadNewestBranch(store->journal()));
  return branch.store_id;
}

absl::StatusOr<std::string> MakeStoreInDirectory(const std::string& directory) {
  if (engine::sqlite::HoldsStore(directory)) {
    return IdOfExistingStore({directory, ""});
  }
  ASSIGN_OR_RETURN(const auto loader, engine::sqlite::BeginLoad(schemas::Streams(), directory));
  return importing::BeginEmptyStore(*loader);
}

absl::StatusOr<std::string> MakeStoreInDatabase(const Setup& setup) {
  engine::postgres::Options options;
  options.url = setup.database_url;
  options.insecure_tls = setup.insecure_tls;
  options.connect_attempts = 1;
  options.application_name = "halo";
  // The error tells of a database that is away, so the log need not.
  engine::SetLogSink([](engine::Severity, std::string_view) {});
  const absl::StatusOr<engine::Catalogue> stored = engine::postgres::ReadCatalogue(options);
  engine::SetLogSink({});
  RETURN_IF_ERROR(absl::IsUnavailable(stored.status()) ? stored.status()
                                                       : schemas::CheckServerStore(stored));
  // Connections that share these warn only once of the database's settings.
  options.stats = std::make_shared<engine::postgres::Stats>();
  RETURN_IF_ERROR(engine::postgres::Migrate(options).status());
  // HyperFleet's resources can be imported only into a store without any record.
  ASSIGN_OR_RETURN(const auto tables, engine::postgres::BeginForeign(options, /*writes=*/false));
  ASSIGN_OR_RETURN(const bool awaits_import, importing::HasHyperFleetResources(*tables));
  if (!awaits_import) {
    const auto loader = engine::postgres::BeginLoad(schemas::Streams(), options);
    if (!absl::IsAlreadyExists(loader.status())) {
      RETURN_IF_ERROR(loader.status());
      return importing::BeginEmptyStore(**loader);
    }
  }
  return IdOfExistingStore({"", "", setup.insecure_tls, setup.database_url});
}

}  // namespace

absl::StatusOr<std::string> MakeStore(const Setup& setup) {
  const auto id = setup.database_url.empty() ? MakeStoreInDirectory(setup.data_dir)
                                             : MakeStoreInDatabase(setup);
  RETURN_IF_ERROR(importing::At("cannot make the store", id.status()));
  return *id;
}

}  // namespace api::cli::init
