// `halo store copy` and `halo store reclaim`. They work on any store, and decode none of its
// records.

#include <algorithm>

#include "api/cli/core/nouns.h"
#include "api/cli/core/progress.h"
#include "api/cli/core/report.h"
#include "api/cli/store/store.h"
#include "engine/backend/load_checker.h"
#include "engine/base/guard.h"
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

absl::Status NoSourceError() {
  return absl::NotFoundError("the source has no store");
}

absl::StatusOr<engine::Catalogue> CatalogueToCopy(const absl::StatusOr<engine::Catalogue>& stored) {
  RETURN_IF_ERROR(stored.status());
  return stored->empty() ? NoSourceError() : StreamsToOpen(*stored, Stores::kAny);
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

// This stream came with the barrier. It also tells of an import or a copy that has left it out.
bool NeedsBarrier(const engine::Catalogue& catalogue) {
  return std::ranges::count(catalogue, "halo-unique-indexes", &engine::StreamSpec::name) > 0;
}

using DumpInto = std::function<absl::Status(const engine::Catalogue&, engine::LoadSink&)>;
using CommitCopy = std::function<absl::Status(engine::Loader&)>;

// This and the next two return the number of records.
absl::StatusOr<std::uint64_t> CopyAndVerify(const engine::Catalogue& catalogue,
                                            const StorageFlags& to, const DumpInto& dump,
                                            const CommitCopy& commit) {
  ASSIGN_OR_RETURN(const auto target, BeginCopyTo(to, catalogue));
  if (NeedsBarrier(catalogue)) {
    RETURN_IF_ERROR(target->RaiseBarrier());
  }
  CountingChecker sent(target.get());
  RETURN_IF_ERROR(dump(catalogue, sent));
  RETURN_IF_ERROR(sent.Finish());
  RETURN_IF_ERROR(sent.VerifyCopy(catalogue, *target));
  RETURN_IF_ERROR(commit(*target));
  return sent.records();
}

absl::StatusOr<std::uint64_t> MoveDirectory(const std::string& dir, const StorageFlags& to) {
  if (!engine::sqlite::HoldsStore(dir)) {
    return NoSourceError();
  }
  ASSIGN_OR_RETURN(const auto source, engine::sqlite::Directory::OpenForMoving(dir));
  RETURN_IF_ERROR(engine::sqlite::CheckNotMoved(dir));
  ASSIGN_OR_RETURN(const auto catalogue,
                   CatalogueToCopy(engine::sqlite::ReadStoppedCatalogue(dir)));
  const auto dump = [&source](const engine::Catalogue& known, engine::LoadSink& sink) {
    return engine::sqlite::DumpStore(source, known, sink);
  };
  return CopyAndVerify(catalogue, to, dump,
                       std::bind_front(engine::sqlite::CommitMove, std::cref(source)));
}

absl::StatusOr<std::uint64_t> CopyDatabase(const CopyFlags& flags) {
  ASSIGN_OR_RETURN(const auto database, DatabaseOptionsOf(flags.from));
  ASSIGN_OR_RETURN(const auto catalogue,
                   CatalogueToCopy(engine::postgres::ReadCatalogue(database)));
  const auto dump = [&database](const engine::Catalogue& known, engine::LoadSink& sink) {
    return engine::postgres::DumpDatabase(known, database, /*skipped_table=*/nullptr, sink)
        .status();
  };
  if (!flags.moves) {
    return CopyAndVerify(catalogue, flags.to, dump, &engine::Loader::Commit);
  }
  ASSIGN_OR_RETURN(const auto source, OpenStore(flags.from, Stores::kAny));
  constexpr char kConsequence[] = "so a move would lose its later writes; stop it first";
  RETURN_IF_ERROR(CheckNoReplicaRuns(*source, kConsequence));
  // No lock keeps programs out of a database, so one may start during the copy, or come and go.
  const auto never = engine::Deadline::Infinite();
  ASSIGN_OR_RETURN(const auto before, source->journal().Tails(never));
  return CopyAndVerify(catalogue, flags.to, dump, [&](engine::Loader& target) -> absl::Status {
    RETURN_IF_ERROR(CheckNoReplicaRuns(*source, kConsequence));
    ASSIGN_OR_RETURN(const auto after, source->journal().Tails(never));
    const auto digest = &engine::StreamTail::digest;
    if (!GUARD("move.source-unchanged", std::ranges::equal(before, after, {}, digest, digest))) {
      return absl::FailedPreconditionError(
          "the source took writes during the copy, which a move would lose; stop all its programs "
          "and try again");
    }
    return target.Commit();
  });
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
  const std::string& dir = flags.from.data_dir;
  ASSIGN_OR_RETURN(const std::uint64_t records,
                   dir.empty() ? CopyDatabase(flags) : MoveDirectory(dir, flags.to));
  const bool is_moved = flags.moves || !dir.empty();
  if (!is_moved) {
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
