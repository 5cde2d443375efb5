// `halo store copy` and `halo store reclaim`. They work on any store, and decode none of its
// records.

#include "api/cli/core/nouns.h"
#include "api/cli/core/progress.h"
#include "api/cli/core/report.h"
#include "api/cli/store/store.h"
#include "engine/backend/load_checker.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/admin/dump.h"
#include "engine/postgres/admin/inspect.h"
#include "engine/postgres/admin/loader.h"
#include "engine/postgres/migrate.h"
#include "engine/sqlite/load.h"
#include "engine/sqlite/moved_mark.h"

namespace api::cli {
namespace {

struct CopyFlags {
  StorageFlags from;
  StorageFlags to;
  bool moves = false;
};

class CountingChecker final : public engine::LoadChecker {
 public:
  using LoadChecker::LoadChecker;
  std::uint64_t records() const { return records_; }

 private:
  absl::Status Inspect(const engine::Record& /*record*/) override {
    progress_.Show(++records_);
    return absl::OkStatus();
  }

  std::uint64_t records_ = 0;
  Progress progress_{"copying records:", 0};
};

bool NamesOneStore(const StorageFlags& flags) {
  return flags.data_dir.empty() != flags.database_url_file.empty();
}

absl::StatusOr<engine::Catalogue> CatalogueToCopy(const StorageFlags& from) {
  engine::Catalogue stored;
  if (from.data_dir.empty()) {
    ASSIGN_OR_RETURN(const auto database, DatabaseOptionsOf(from));
    ASSIGN_OR_RETURN(stored, engine::postgres::ReadCatalogue(database));
  } else if (engine::sqlite::HoldsStore(from.data_dir)) {
    RETURN_IF_ERROR(engine::sqlite::CheckNotMoved(from.data_dir));
    ASSIGN_OR_RETURN(stored, engine::sqlite::ReadStoppedCatalogue(from.data_dir));
  }
  if (stored.empty()) {
    return absl::NotFoundError("the source has no store");
  }
  return StreamsToOpen(std::move(stored), Stores::kAny);
}

absl::StatusOr<std::unique_ptr<engine::Loader>> BeginCopyTo(const StorageFlags& to,
                                                            const engine::Catalogue& catalogue) {
  if (!to.data_dir.empty()) {
    return engine::sqlite::BeginLoad(catalogue, to.data_dir);
  }
  ASSIGN_OR_RETURN(const auto database, DatabaseOptionsOf(to));
  // A migration cannot be undone, and a store that exists may turn out not to be empty.
  ASSIGN_OR_RETURN(const engine::Catalogue stored, engine::postgres::ReadCatalogue(database));
  if (stored.empty()) {
    RETURN_IF_ERROR(engine::postgres::Migrate(database).status());
  }
  return engine::postgres::BeginLoad(catalogue, database);
}

absl::Status DumpSource(const CopyFlags& flags, const engine::Catalogue& catalogue,
                        engine::LoadSink& sink) {
  if (!flags.from.data_dir.empty()) {
    return engine::sqlite::DumpStore(flags.from.data_dir, catalogue, sink);
  }
  if (flags.moves) {
    ASSIGN_OR_RETURN(const auto source, OpenStore(flags.from, Stores::kAny));
    RETURN_IF_ERROR(
        CheckNoReplicaRuns(*source, "so a move would lose its later writes; stop it first"));
  }
  ASSIGN_OR_RETURN(const auto database, DatabaseOptionsOf(flags.from));
  return engine::postgres::DumpDatabase(catalogue, database, /*skipped_table=*/nullptr, sink)
      .status();
}

// Returns the number of records.
absl::StatusOr<std::uint64_t> CopyAndVerify(const CopyFlags& flags) {
  ASSIGN_OR_RETURN(const engine::Catalogue catalogue, CatalogueToCopy(flags.from));
  ASSIGN_OR_RETURN(const auto target, BeginCopyTo(flags.to, catalogue));
  CountingChecker sent(target.get());
  RETURN_IF_ERROR(DumpSource(flags, catalogue, sent));
  RETURN_IF_ERROR(sent.Finish());
  RETURN_IF_ERROR(sent.VerifyCopy(catalogue, *target));
  RETURN_IF_ERROR(target->Commit());
  return sent.records();
}

absl::Status AfterCommit(const absl::Status& status, const std::string& advice) {
  return status.ok() ? status
                     : absl::Status(status.code(), "the copy is complete, but " + advice + ": " +
                                                       engine::MessageOf(status));
}

absl::Status CopyStore(const CopyFlags& given, Format format, std::ostream& out) {
  CopyFlags flags = given;
  flags.to.insecure_tls = flags.from.insecure_tls;
  if (!NamesOneStore(flags.from) || !NamesOneStore(flags.to)) {
    return absl::InvalidArgumentError(
        "name one of --data-dir and --database-url-file, and one of --to-data-dir and "
        "--to-database-url-file");
  }
  // A pipe can be read only once.
  for (StorageFlags* end : {&flags.from, &flags.to}) {
    if (end->data_dir.empty()) {
      ASSIGN_OR_RETURN(const auto database, DatabaseOptionsOf(*end));
      end->database_url = database.url;
    }
  }
  ASSIGN_OR_RETURN(const std::uint64_t records, CopyAndVerify(flags));
  const bool is_moved = flags.moves || !flags.from.data_dir.empty();
  if (!flags.from.data_dir.empty()) {
    RETURN_IF_ERROR(AfterCommit(engine::sqlite::MarkAsMoved(flags.from.data_dir),
                                "do not use the source again, which is not marked as moved"));
  } else if (!is_moved) {
    RETURN_IF_ERROR(AfterCommit(DetachCopy(flags.to), "run `halo store detach` on it"));
  }
  const JsonValue result = JsonObject{{"records", records}, {"moved", is_moved}};
  return PrintResult(result, format, out, [](const JsonValue& copy, std::ostream& text) {
    text << "copied and verified " << Cell(copy, "records") << " records; "
         << (copy.at("moved").as_bool() ? "the store has moved, so do not use the source again"
                                        : "the copy is a fork with an id of its own")
         << "\n";
  });
}

absl::Status ReclaimStore(const StorageFlags& flags, Format format, std::ostream& out) {
  RETURN_IF_ERROR(engine::sqlite::RemoveMovedMark(flags.data_dir));
  const JsonValue result = JsonObject{{"dataDir", flags.data_dir}};
  return PrintResult(result, format, out, [](const JsonValue& dir, std::ostream& text) {
    text << Cell(dir, "dataDir") << " can be opened again; do not use its copy\n";
  });
}

}  // namespace

void AddCopyCommands(Command& store) {
  Command& copy = store.AddCommand("copy", "copy a store into an empty directory or database",
                                   "halo store copy --data-dir ./data --to-database-url-file url");
  auto& flags = copy.Bind(CopyStore);
  AddStorageFlags(copy, flags.from);
  copy.Add("--to-data-dir", &flags.to.data_dir, "the directory to fill");
  copy.Add("--to-database-url-file", &flags.to.database_url_file,
           "file that holds the URL of the database to fill");
  copy.Add("--move", &flags.moves, "the copy of a database replaces it, and keeps its id");
  Command& reclaim =
      store.AddCommand("reclaim", "let a data directory that has moved be used again",
                       "halo store reclaim --data-dir ./data");
  reclaim.Add("--data-dir", &reclaim.Bind(ReclaimStore).data_dir, "the data directory",
              {.required = true});
}

}  // namespace api::cli
