// `halo recover save`.

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include <fcntl.h>
#include <unistd.h>

#include "api/cli/core/nouns.h"
#include "api/cli/core/progress.h"
#include "api/cli/core/report.h"
#include "api/cli/store/print.h"
#include "api/cli/store/storage.h"
#include "api/cli/store/store.h"
#include "api/common/durable_file.h"
#include "engine/base/disk.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/startup/snapshot_format.h"
#include "engine/startup/snapshot_writer.h"
#include "engine/state/follower.h"
#include "projections/all.h"
#include "projections/lineage.h"

namespace api::cli {
namespace {

struct SaveStateFlags : OptionalStoreFlags {
  const ServerFlags* server = nullptr;  // `halo recover` takes these flags too.
  std::string file;
};

absl::Status WriteStateOfServer(const ServerFlags& server, const engine::SnapshotSink& sink) {
  const absl::StatusOr<std::string> bytes = Download(server, "recovery/save");
  return bytes.ok() ? sink(*bytes) : bytes.status();
}

// Damage is a reason to restore, so it does not fail this. `damaged` gets the streams' names.
absl::Status WriteStateOfStore(const StorageFlags& flags, const engine::SnapshotSink& sink,
                               JsonArray& damaged) {
  ASSIGN_OR_RETURN(const auto store, OpenStore(flags));
  engine::Follower follower(projections::MainProjections());
  Progress progress("replaying records:", 0);
  RETURN_IF_ERROR(follower.Replay(store->journal(), std::nullopt, engine::Deadline::Infinite(),
                                  [&progress](std::uint64_t rows) { progress.Show(rows); }));
  const engine::ViewPtr view = follower.view();
  for (const engine::StreamView& stream : view->streams) {
    if (!stream.health.ok()) {
      damaged.emplace_back(NameOf(store->journal().catalogue(), stream.stream));
    }
  }
  return engine::WriteSnapshot(*view, sink);
}

// Verifies every byte, but loads only the lineage, because the server may be of another release.
absl::StatusOr<JsonObject> VerifySavedState(int fd) {
  ASSIGN_OR_RETURN(auto reader, engine::SnapshotReader::Open(fd));
  const auto lineage = engine::MakeLineageProjection(projections::LineageFormat());
  engine::Timestamp newest;
  for (const engine::SavedStream& saved : reader.header().streams) {
    newest = std::max(newest, saved.at);
    RETURN_IF_ERROR(reader.ReadStream(saved.cursor.stream, [&](std::string_view part) {
      return saved.cursor.stream == lineage->stream() ? lineage->Load(part) : absl::OkStatus();
    }));
  }
  RETURN_IF_ERROR(reader.Finish());
  if (GUARD_AGAINST("saved-state.empty", reader.header().tx == engine::Tx::kBeforeFirst)) {
    return absl::FailedPreconditionError("the store is empty, so it has no state to save");
  }
  const auto image = std::static_pointer_cast<const engine::Lineage>(lineage->Publish());
  return JsonObject{{"storeId", image->newest().store_id},
                    {"tx", Raw(reader.header().tx)},
                    {"time", engine::FormatTimestamp(newest)}};
}

// Some file systems have only one of the two ways.
bool NameWithoutReplacing(const std::string& partial, const std::string& path) {
  return renameat2(AT_FDCWD, partial.c_str(), AT_FDCWD, path.c_str(), RENAME_NOREPLACE) == 0 ||
         (errno != EEXIST && link(partial.c_str(), path.c_str()) == 0);
}

absl::StatusOr<JsonValue> FillStateFile(const SaveStateFlags& flags, const std::string& partial,
                                        int fd) {
  std::uint64_t size = 0;
  const auto append = [&](std::string_view bytes) {
    return WriteAll(engine::SystemDisk(), fd, bytes, std::exchange(size, size + bytes.size()));
  };
  JsonArray damaged;
  RETURN_IF_ERROR(flags.names_store ? WriteStateOfStore(flags.store, append, damaged)
                                    : WriteStateOfServer(*flags.server, append));
  ASSIGN_OR_RETURN(JsonObject result, VerifySavedState(fd));
  if (fsync(fd) != 0 || !NameWithoutReplacing(partial, flags.file) ||
      !SyncFolder(std::filesystem::path(flags.file).replace_filename("."))) {
    return errno == EEXIST ? absl::AlreadyExistsError(flags.file + " exists already")
                           : engine::DiskError("cannot write " + flags.file);
  }
  result["file"] = flags.file;
  result["bytes"] = size;
  result["damaged"] = std::move(damaged);
  return JsonValue(std::move(result));
}

void PrintSavedState(const JsonValue& result, std::ostream& out) {
  const std::string id = Cell(result, "storeId");
  out << "wrote and verified " << Cell(result, "file") << " (" << Cell(result, "bytes")
      << " bytes): " << (id.empty() ? "a store without an id" : "store " + id)
      << " up to transaction " << Cell(result, "tx") << " (" << Cell(result, "time") << ")\n";
  if (!Cell(result, "damaged").empty()) {
    out << "these streams end at their damage, so later denials are missing: "
        << Cell(result, "damaged") << "\n";
  }
}

absl::Status SaveState(const SaveStateFlags& flags, Format format, std::ostream& out) {
  std::string partial = flags.file + ".partial-XXXXXX";
  const engine::Fd file(mkostemp(partial.data(), O_CLOEXEC));
  if (file.get() < 0) {
    return engine::DiskError("cannot create " + flags.file);
  }
  const absl::StatusOr<JsonValue> result = FillStateFile(flags, partial, file.get());
  unlink(partial.c_str());
  return PrintResult(result, format, out, PrintSavedState);
}

}  // namespace

void AddRecoverSave(Command& recover, ServerFlags& server) {
  Command& save = recover.AddCommand("save", "save the state before a restore, for --recover-from",
                                     "halo recover save before-restore.state");
  auto& flags = save.Bind(SaveState);
  save.Add("FILE", &flags.file, "the file to create", {.required = true});
  flags.server = &server;
  AddServerOrStoreFlags(save, flags, server);
}

}  // namespace api::cli
