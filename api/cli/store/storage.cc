#include "api/cli/store/storage.h"

#include <filesystem>
#include <fstream>
#include <string>

#include <absl/strings/str_format.h>

#include "api/cli/core/progress.h"
#include "api/cli/store/store_layout.h"
#include "api/common/text_file.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/admin/inspect.h"
#include "engine/postgres/postgres.h"
#include "engine/sqlite/backend.h"
#include "engine/sqlite/catalogue.h"
#include "engine/state/follower.h"
#include "engine/store/operator_store.h"
#include "projections/all.h"
#include "schemas/server_store.h"
#include "schemas/streams.h"

namespace api::cli {
namespace {

absl::StatusOr<engine::Catalogue> StreamsOfDirectory(const std::string& dir, Stores accepted) {
  ASSIGN_OR_RETURN(engine::Catalogue stored, engine::file::ReadCatalogue(dir));
  return StreamsToOpen(std::move(stored), accepted);
}

absl::Status CheckNamesOneStore(const StorageFlags& flags) {
  return flags.data_dir.empty() == (flags.database_url_file.empty() && flags.database_url.empty())
             ? absl::InvalidArgumentError("name one of --data-dir and --database-url-file")
             : absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<engine::Engine>> OpenDatabaseForWriting(const StorageFlags& flags,
                                                                       Stores accepted) {
  ASSIGN_OR_RETURN(const engine::postgres::Options options, DatabaseOptionsOf(flags));
  absl::StatusOr<engine::Catalogue> stored =
      engine::postgres::ReadCatalogue(options, options.stats);
  if (!stored.ok() && !absl::IsUnavailable(stored.status())) {
    // Open names the rights or the migration that are missing. Without streams it adds none.
    RETURN_IF_ERROR(engine::postgres::Open({}, options).status());
  }
  RETURN_IF_ERROR(stored.status());
  ASSIGN_OR_RETURN(engine::Catalogue streams, StreamsToOpen(*std::move(stored), accepted));
  return engine::postgres::Open(std::move(streams), options);
}

}  // namespace

absl::StatusOr<engine::postgres::Options> DatabaseOptionsOf(const StorageFlags& flags) {
  engine::postgres::Options options;
  options.url = flags.database_url;
  if (options.url.empty()) {
    ASSIGN_OR_RETURN(options.url, ReadTextFile(flags.database_url_file));
  }
  // A pipe can be read only once.
  if (std::error_code error; std::filesystem::is_regular_file(flags.database_url_file, error)) {
    options.read_url = [path = flags.database_url_file] { return ReadTextFile(path); };
  }
  options.insecure_tls = flags.insecure_tls;
  options.connect_attempts = 1;  // An operator is waiting, and can try again.
  options.application_name = "halo";
  // Connections that share these warn only once of the database's settings.
  options.stats = std::make_shared<engine::postgres::Stats>();
  return options;
}

absl::StatusOr<engine::Catalogue> StreamsToOpen(engine::Catalogue stored, Stores accepted) {
  if (accepted == Stores::kProgramOnly) {
    if (!schemas::IsServerStore(stored)) {
      return engine::CatalogueForOperator(std::move(stored));
    }
    return absl::FailedPreconditionError(
        stored.empty() ? "no program has made a store there"
                       : "the store belongs to halo-server, and this command works only on that of "
                         "a program that uses Halo's library");
  }
  if (schemas::IsServerStore(stored)) {
    return schemas::Streams();
  }
  RETURN_IF_ERROR(accepted == Stores::kServerOnly ? schemas::CheckServerStore(stored)
                                                  : absl::OkStatus());
  // Postgres does not store which stream is a chain.
  const engine::StreamId audit = StoreLayout::Of(stored).audit;
  for (engine::StreamSpec& spec : stored) {
    spec.chained = spec.chained || spec.id == audit;
  }
  return stored;
}

absl::StatusOr<std::unique_ptr<engine::Engine>> OpenStore(const StorageFlags& flags,
                                                          Stores accepted) {
  RETURN_IF_ERROR(CheckNamesOneStore(flags));
  if (!flags.data_dir.empty()) {
    ASSIGN_OR_RETURN(const auto streams, StreamsOfDirectory(flags.data_dir, accepted));
    return engine::file::OpenReadOnlyWith(streams, flags.data_dir);
  }
  ASSIGN_OR_RETURN(const engine::postgres::Options options, DatabaseOptionsOf(flags));
  const auto choose = [accepted](engine::Catalogue stored) {
    return StreamsToOpen(std::move(stored), accepted);
  };
  ASSIGN_OR_RETURN(auto store, engine::postgres::OpenForReading(choose, options));
  if (accepted != Stores::kAny && engine::postgres::SeesOnlySomeStreams(*store)) {
    return absl::PermissionDeniedError(
        "the role can read only some of the streams, and this command needs them all");
  }
  return store;
}

bool IsProgramStore(const StorageFlags& flags) {
  if (!flags.data_dir.empty()) {
    return !schemas::CheckServerStore(engine::file::ReadCatalogue(flags.data_dir)).ok();
  }
  const auto options = DatabaseOptionsOf(flags);
  return options.ok() && !schemas::CheckServerStore(engine::postgres::ReadCatalogue(*options)).ok();
}

absl::StatusOr<std::unique_ptr<engine::Engine>> OpenStoreForWriting(const StorageFlags& flags,
                                                                    Stores accepted) {
  RETURN_IF_ERROR(CheckNamesOneStore(flags));
  if (flags.data_dir.empty()) {
    return OpenDatabaseForWriting(flags, accepted);
  }
  // Opening makes what is missing; a wrong path must not become a store.
  RETURN_IF_ERROR(engine::file::OpenReadOnly(flags.data_dir).status());
  ASSIGN_OR_RETURN(const auto streams, StreamsOfDirectory(flags.data_dir, accepted));
  engine::file::Options options;
  options.dir = flags.data_dir;
  return engine::file::Open(streams, std::move(options));
}

absl::StatusOr<std::unique_ptr<engine::Engine>> OpenStoreAt(const std::string& path,
                                                            bool insecure_tls, Stores accepted) {
  std::error_code error;
  const bool directory = std::filesystem::is_directory(path, error);
  StorageFlags flags;
  flags.insecure_tls = insecure_tls;
  (directory ? flags.data_dir : flags.database_url_file) = path;
  return OpenStore(flags, accepted);
}

absl::StatusOr<engine::ViewPtr> ViewOfDataDirectory(const std::string& dir) {
  ASSIGN_OR_RETURN(const auto store, OpenStore({dir, ""}));
  engine::Follower follower(projections::MainProjections());
  Progress progress("replaying records:", 0);
  RETURN_IF_ERROR(follower.Replay(store->journal(), std::nullopt, engine::Deadline::Infinite(),
                                  [&progress](std::uint64_t rows) { progress.Show(rows); }));
  return follower.view();
}

std::string WrittenMark(const StorageFlags& flags) {
  // Each commit rewrites this file. A server of format 1 appends to its segments instead.
  std::ifstream streams(flags.data_dir.empty() ? "" : flags.data_dir + "/streams");
  std::string mark(std::istreambuf_iterator<char>(streams), {});
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(flags.data_dir, error)) {
    // A file may be gone by the time it is looked at: that is a change too.
    std::error_code gone;
    if (entry.path().filename().string().starts_with("journal-")) {
      mark += absl::StrFormat("%s %d %d\n", entry.path().filename().string(), entry.file_size(gone),
                              entry.last_write_time(gone).time_since_epoch().count());
    }
  }
  return mark;
}

}  // namespace api::cli
