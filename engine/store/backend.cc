#include "engine/store/backend.h"

#include <absl/strings/str_format.h>

#include "engine/backend/stream_renaming.h"
#include "engine/base/guard.h"
#include "engine/memory/memory.h"
#include "engine/postgres/admin/inspect.h"
#include "engine/postgres/admin/loader.h"
#include "engine/postgres/admin/rename.h"
#include "engine/postgres/migrate.h"
#include "engine/postgres/postgres.h"
#include "engine/sqlite/backend.h"
#include "engine/sqlite/catalogue.h"
#include "engine/sqlite/load.h"
#include "engine/store/own_streams.h"
#include "engine/tables/release_table.h"

namespace engine::inline libhalo {
namespace {

// Streams cannot be removed, so a wrong address must not add ours to another program's store.
absl::Status CheckSameProgram(const Catalogue& stored, const Catalogue& wanted) {
  const auto is_shared = [&stored](const StreamSpec& spec) {
    const auto found = std::ranges::find(stored, spec.id, &StreamSpec::id);
    return Raw(spec.id) < kFirstOwnStream && found != stored.end() && found->name == spec.name;
  };
  if (GUARD("library.same-program", stored.empty() || std::ranges::any_of(wanted, is_shared))) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrFormat("the store has none of these streams, so it may be another program's; its "
                      "stream %d is \"%s\"",
                      Raw(stored.front().id), stored.front().name));
}

// Every process follows the row of the releases, if the store has one.
Catalogue WithStoredReleases(Catalogue wanted, const Catalogue& stored) {
  if (HasReleaseStream(stored) && !HasReleaseStream(wanted)) {
    wanted.push_back(ReleaseTable().definition().spec);
  }
  return wanted;
}

// A mistyped address must fail, and not become the name of a new, empty directory.
bool IsPostgresAddress(std::string_view where) {
  return where.find("://") != std::string_view::npos || where.find_first_of(":=") < where.find('/');
}

absl::StatusOr<postgres::Options> PostgresOptionsOf(const std::string& url,
                                                    const StoreOptions& store) {
  if (url.find('=') == std::string::npos && url.find("postgres") == std::string::npos) {
    return absl::InvalidArgumentError(
        "a store is postgresql://..., :memory: or a directory; begin with ./ if its name has a "
        "colon");
  }
  if (store.clock != nullptr) {
    return absl::InvalidArgumentError(
        "a store on Postgres has the database's clock, so leave StoreOptions::clock out");
  }
  postgres::Options options = store.postgres;
  options.url = url;
  return options;
}

}  // namespace

StoreOptions WithClockOf(const std::string& where, StoreOptions options) {
  if (options.clock == nullptr && (where == kInMemory || !IsPostgresAddress(where))) {
    options.clock = &SystemClock();
  }
  return options;
}

absl::StatusOr<std::shared_ptr<Engine>> OpenBackendAt(const std::string& where,
                                                      const Catalogue& catalogue,
                                                      const StoreOptions& options) {
  if (where == kInMemory) {
    // A test may move the store's clock by days, which must not end the terms of its jobs.
    return memory::Open(catalogue, *options.clock, &SystemClock());
  }
  if (!IsPostgresAddress(where)) {
    // If this fails, the store is new, or Open reports the cause.
    const Catalogue stored = file::ReadCatalogue(where).value_or(Catalogue());
    RETURN_IF_ERROR(CheckSameProgram(stored, catalogue));
    return file::OpenAndRename(WithStoredReleases(catalogue, stored),
                               {.dir = where, .clock = options.clock});
  }
  ASSIGN_OR_RETURN(const postgres::Options database, PostgresOptionsOf(where, options));
  ASSIGN_OR_RETURN(const Catalogue stored, postgres::ReadCatalogue(database));
  RETURN_IF_ERROR(CheckSameProgram(stored, catalogue));
  ASSIGN_OR_RETURN(const std::vector<StreamRenaming> renamings, FindRenamings(stored, catalogue));
  if (options.migrate) {
    RETURN_IF_ERROR(postgres::Migrate(database).status());
  }
  if (!renamings.empty()) {
    RETURN_IF_ERROR(postgres::RenameEmptyStreams(database, catalogue));
  }
  return postgres::Open(WithStoredReleases(catalogue, stored), database);
}

absl::StatusOr<std::unique_ptr<Loader>> BeginLoadAt(const std::string& where,
                                                    const Catalogue& catalogue,
                                                    const StoreOptions& options) {
  if (where == kInMemory) {
    return absl::InvalidArgumentError("a store in memory could not be opened after its import");
  }
  if (!IsPostgresAddress(where)) {
    return sqlite::BeginLoad(catalogue, where);
  }
  ASSIGN_OR_RETURN(const postgres::Options database, PostgresOptionsOf(where, options));
  ASSIGN_OR_RETURN(const Catalogue stored, postgres::ReadCatalogue(database));
  RETURN_IF_ERROR(CheckSameProgram(stored, catalogue));
  // A migration cannot be undone, and a store that exists may turn out not to be empty.
  if (options.migrate && stored.empty()) {
    RETURN_IF_ERROR(postgres::Migrate(database).status());
  }
  return postgres::BeginLoad(catalogue, database);
}

absl::StatusOr<std::shared_ptr<Engine>> OpenBackendForReading(const std::string& where,
                                                              const Catalogue& wanted,
                                                              const StoreOptions& options) {
  if (where == kInMemory) {
    return absl::InvalidArgumentError("a store in memory cannot be opened again");
  }
  if (!IsPostgresAddress(where)) {
    ASSIGN_OR_RETURN(const Catalogue stored, file::ReadCatalogue(where));
    RETURN_IF_ERROR(CheckSameProgram(stored, wanted));
    return file::OpenReadOnlyWith(wanted, where);
  }
  ASSIGN_OR_RETURN(const postgres::Options database, PostgresOptionsOf(where, options));
  ASSIGN_OR_RETURN(const Catalogue stored, postgres::ReadCatalogue(database));
  if (stored.empty()) {
    return absl::NotFoundError("the database has no store");
  }
  RETURN_IF_ERROR(CheckSameProgram(stored, wanted));
  Catalogue present = wanted;
  std::erase_if(present, [&stored](const StreamSpec& spec) {
    return GUARD_AGAINST("library.past-registers",
                         std::ranges::count(stored, spec.id, &StreamSpec::id) == 0);
  });
  return postgres::Open(present, database);
}

}  // namespace engine::inline libhalo
