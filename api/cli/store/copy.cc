// `halo store copy` and `halo store reclaim`. They work on any store, and decode none of its
// records.

#include <algorithm>

#include "api/cli/core/nouns.h"
#include "api/cli/core/progress.h"
#include "api/cli/core/report.h"
#include "api/cli/store/store.h"
#include "engine/backend/load_checker.h"
#include "engine/backend/verdict.h"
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
  std::string id;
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

// A store that brings no location gets that of its target, and so is whole there.
class WithoutLocation final : public engine::LoadSink {
 public:
  explicit WithoutLocation(engine::LoadSink& next) : next_(next) {}

  absl::Status SetFloor(engine::StreamId stream, const engine::Floor& floor) override {
    return next_.SetFloor(stream, floor);
  }
  absl::Status AddRecords(std::span<const engine::Record> records) override {
    return next_.AddRecords(records);
  }
  absl::Status AddRows(const engine::SideTable& table,
                       std::span<const engine::SideRow> rows) override {
    std::vector<engine::SideRow> kept(rows.begin(), rows.end());
    std::erase_if(kept, [&table](const engine::SideRow& row) {
      return &table == &engine::KeyValueTable() &&
             std::get<std::string>(row.front()) == engine::kLocationRow;
    });
    return next_.AddRows(table, kept);
  }

 private:
  engine::LoadSink& next_;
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

absl::StatusOr<std::uint64_t> CopyDirectory(const CopyFlags& flags) {
  using engine::sqlite::Directory;
  const std::string& dir = flags.from.data_dir;
  if (!engine::sqlite::HoldsStore(dir)) {
    return NoSourceError();
  }
  ASSIGN_OR_RETURN(const auto source,
                   flags.moves ? Directory::OpenForMoving(dir) : Directory::OpenStopped(dir));
  RETURN_IF_ERROR(engine::sqlite::CheckNotMoved(dir));
  ASSIGN_OR_RETURN(const auto catalogue,
                   CatalogueToCopy(engine::sqlite::ReadStoppedCatalogue(dir)));
  const auto dump = [&source](const engine::Catalogue& known, engine::LoadSink& sink) {
    return engine::sqlite::DumpStore(source, known, sink);
  };
  return CopyAndVerify(catalogue, flags.to, dump, [&](engine::Loader& target) {
    return flags.moves ? engine::sqlite::CommitMove(source, target) : target.Commit();
  });
}

// Works as engine::sqlite::CommitMove. No lock keeps programs out of a database, so `check` looks
// for them once the mark keeps new ones out.
absl::Status CommitDatabaseMove(engine::Engine& source, engine::Loader& target,
                                const std::function<absl::Status()>& check) {
  absl::Status status = engine::MarkDatabaseAsMoved(source, StoreCallDeadline());
  if (absl::IsFailedPrecondition(status)) {
    return status;  // The mark is that of another move.
  }
  status = status.ok() ? check() : status;
  status = status.ok() ? target.Commit() : status;
  if (status.ok()) {
    return status;
  }
  const absl::Status reclaimed =
      absl::IsUnknown(status) ? status : engine::ReclaimDatabase(source, StoreCallDeadline());
  return reclaimed.ok() || absl::IsNotFound(reclaimed)
             ? status
             : absl::Status(status.code(),
                            engine::MessageOf(status) +
                                "; the source may be marked as moved, so if the "
                                "target stays empty, run `halo store reclaim` on it");
}

absl::StatusOr<std::uint64_t> CopyDatabase(const CopyFlags& flags) {
  ASSIGN_OR_RETURN(const auto database, DatabaseOptionsOf(flags.from));
  ASSIGN_OR_RETURN(const auto catalogue,
                   CatalogueToCopy(engine::postgres::ReadCatalogue(database)));
  bool is_vouched_move = false;
  const auto dump = [&](const engine::Catalogue& known, engine::LoadSink& sink) {
    WithoutLocation whole(sink);
    return engine::postgres::DumpDatabase(known, database, /*skipped_table=*/nullptr,
                                          is_vouched_move ? whole : sink)
        .status();
  };
  ASSIGN_OR_RETURN(const auto source, flags.moves ? OpenStoreForWriting(flags.from, Stores::kAny)
                                                  : OpenStore(flags.from, Stores::kAny));
  RETURN_IF_ERROR(engine::CheckNotMoved(*source, StoreCallDeadline()));
  if (!flags.moves) {
    return CopyAndVerify(catalogue, flags.to, dump, &engine::Loader::Commit);
  }
  constexpr char kConsequence[] = "so a move would lose its later writes; stop it first";
  RETURN_IF_ERROR(CheckNoReplicaRuns(*source, kConsequence));
  // A store that waits for a confirmation still does after its move.
  ASSIGN_OR_RETURN(const auto verdict, engine::ReadVerdict(*source, StoreCallDeadline()));
  is_vouched_move = GUARD("move.keeps-hold", verdict.witness != engine::Witness::kNobody);
  const auto never = engine::Deadline::Infinite();
  ASSIGN_OR_RETURN(const auto before, source->journal().Tails(never));
  const auto check_unused = [&]() -> absl::Status {
    RETURN_IF_ERROR(CheckNoReplicaRuns(*source, kConsequence));
    ASSIGN_OR_RETURN(const auto after, source->journal().Tails(never));
    const auto digest = &engine::StreamTail::digest;
    if (!GUARD("move.source-unchanged", std::ranges::equal(before, after, {}, digest, digest))) {
      return absl::FailedPreconditionError(
          "the source took writes during the copy, which a move would lose; stop all its programs "
          "and try again");
    }
    return absl::OkStatus();
  };
  return CopyAndVerify(catalogue, flags.to, dump, [&](engine::Loader& target) {
    return CommitDatabaseMove(*source, target, check_unused);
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
  ASSIGN_OR_RETURN(flags.id, ReadIdFlag(flags.id));
  if (flags.moves && !flags.id.empty()) {
    return absl::InvalidArgumentError("a store that moves keeps its id, so leave out --id");
  }
  // A pipe can be read only once.
  for (StorageFlags* end : {&flags.from, &flags.to}) {
    if (end->data_dir.empty()) {
      ASSIGN_OR_RETURN(const auto database, DatabaseOptionsOf(*end));
      end->database_url = database.url;
    }
  }
  ASSIGN_OR_RETURN(const std::uint64_t records,
                   flags.from.data_dir.empty() ? CopyDatabase(flags) : CopyDirectory(flags));
  if (!flags.moves) {
    RETURN_IF_ERROR(AfterCommit(DetachCopy(flags.to, flags.id), "run `halo store detach` on it"));
  }
  const JsonValue result = JsonObject{{"records", records}, {"moved", flags.moves}};
  return PrintResult(result, format, out, [](const JsonValue& copy, std::ostream& text) {
    text << "copied and verified " << Cell(copy, "records") << " records; "
         << (copy.at("moved").as_bool() ? "the store has moved, so do not use the source again"
                                        : "the copy is a fork with an id of its own")
         << "\n";
  });
}

absl::Status ReclaimStore(const StorageFlags& flags, Format format, std::ostream& out) {
  JsonObject result{{"reclaimed", true}};
  if (flags.database_url_file.empty() && !flags.data_dir.empty()) {
    RETURN_IF_ERROR(engine::sqlite::RemoveMovedMark(flags.data_dir));
    result["dataDir"] = flags.data_dir;
  } else {
    ASSIGN_OR_RETURN(const auto store, OpenStoreForWriting(flags, Stores::kAny));
    RETURN_IF_ERROR(engine::ReclaimDatabase(*store, StoreCallDeadline()));
  }
  return PrintResult(JsonValue(result), format, out, [](const JsonValue& one, std::ostream& text) {
    text << (one.as_object().contains("dataDir") ? Cell(one, "dataDir") : "the database")
         << " can be opened again; do not use its copy\n";
  });
}

}  // namespace

void AddCopyCommands(Command& store) {
  Command& copy =
      store.AddCommand("copy", "copy a store into an empty directory or database",
                       "halo store copy --move --data-dir ./data --to-database-url-file url");
  auto& flags = copy.Bind(CopyStore);
  AddStorageFlags(copy, flags.from);
  copy.Add("--to-data-dir", &flags.to.data_dir, "the directory to fill");
  copy.Add("--to-database-url-file", &flags.to.database_url_file,
           "file that holds the URL of the database to fill");
  copy.Add("--move", &flags.moves, "the copy replaces the source, and keeps its id");
  copy.Add("--id", &flags.id, "give the copy this id, such as staging's, instead of a new one");
  Command& reclaim = store.AddCommand("reclaim", "let the source of a move be used again",
                                      "halo store reclaim --data-dir ./data");
  AddStorageFlags(reclaim, reclaim.Bind(ReclaimStore));
}

}  // namespace api::cli
