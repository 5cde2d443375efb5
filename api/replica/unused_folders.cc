#include "api/replica/unused_folders.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "api/replica/catch_up.h"
#include "api/replica/folder_locks.h"
#include "api/replica/store_identity.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/lineage.h"

namespace api {
namespace {

using engine::SnapshotDirectory;

// A server that stops waits for the query under way.
engine::Deadline FolderQueryDeadline() {
  return engine::Deadline::After(std::chrono::seconds(2));
}

absl::Status FolderError(const std::error_code& error, const std::string& path) {
  return error ? absl::UnavailableError(path + ": " + error.message()) : absl::OkStatus();
}

// Returns the lane's files of lost histories that have all denials of the others: each dropped
// state, and the newest snapshot.
absl::StatusOr<std::vector<std::string>> LostFilesToRead(const SnapshotDirectory& folder,
                                                         const char* lane) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, folder.ListLost(lane));
  std::vector<std::string> files;
  std::pair<engine::Timestamp, std::string> newest;
  for (const std::string& name : names) {
    if (name.ends_with(SnapshotDirectory::kDroppedEnding)) {
      files.push_back(name);
    } else if (!name.ends_with(".tmp")) {
      ASSIGN_OR_RETURN(const engine::SnapshotHeader header, folder.ReadHeader(name));
      for (const engine::SavedStream& stream : header.streams) {
        newest = std::max(newest, {stream.at, name});
      }
    }
  }
  if (!newest.second.empty()) {
    files.push_back(newest.second);
  }
  return files;
}

// Returns the lineages of the main lane's newest snapshot and of its lost histories. It fails if
// one of those files is damaged.
absl::StatusOr<std::vector<engine::Lineage>> LineagesIn(const SnapshotDirectory& folder) {
  ASSIGN_OR_RETURN(std::vector<std::string> names, LostFilesToRead(folder, "main"));
  ASSIGN_OR_RETURN(const std::vector<engine::Tx> snapshots, folder.List("main"));
  if (!snapshots.empty()) {
    names.push_back(SnapshotDirectory::NameOf("main", snapshots.back()));
  }
  std::vector<engine::Lineage> lineages;
  for (const std::string& name : names) {
    const auto projection = engine::MakeLineageProjection(projections::LineageFormat());
    RETURN_IF_ERROR(folder.LoadStream(name, *projection));
    lineages.push_back(static_cast<const engine::Lineage&>(*projection->Publish()));
  }
  return lineages;
}

// Returns the id of the store from which this one was detached, or nothing.
std::string OriginalOf(const engine::Lineage& lineage) {
  std::string original;
  for (const engine::Branch& branch : lineage.branches) {
    original = branch.store_id == lineage.newest().store_id ? original : branch.store_id;
  }
  return lineage.newest().is_detached ? original : "";
}

}  // namespace

UnusedFolders::UnusedFolders(Store& store, Options options)
    : store_(store),
      options_(std::move(options)),
      own_(*store.snapshots()->directory()),
      directory_(options_.named_directory.empty()
                     ? own_.path().substr(0, own_.path().find('/', options_.home.size() + 1))
                     : options_.named_directory),
      database_mark_("database-" +
                     engine::ToHex(engine::Sha256Of(options_.database).substr(0, 8))) {
  if (options_.named_directory.empty()) {
    const std::ofstream mark(directory_ + "/" + database_mark_);
  }
  // The first look meets a failure again, and logs it.
  Clear(directory_, &UnusedFolders::TakeOver).IgnoreError();
  ticker_.emplace("unused-folders", std::chrono::milliseconds(500), [this] { Look(); });
}

void UnusedFolders::Look() {
  if (!next_look_.HasPassed()) {
    return;
  }
  absl::Status status = Clear(directory_, &UnusedFolders::TakeOver);
  status.Update(ClearEarlierClones());
  // A store that is held or recovering saves no snapshot.
  if (replaces_before_ && store_.main().Last()->Whole().ok()) {
    const absl::Status replaced = store_.ReplaceSnapshotsBefore(*replaces_before_);
    replaces_before_ = replaced.ok() ? std::nullopt : replaces_before_;
    status.Update(replaced);
  }
  if (!status.ok()) {
    engine::Log(engine::Severity::kWarning, "unused snapshots could not be removed, trying again",
                {{"why", engine::MessageOf(status)}});
    next_look_ = engine::Deadline::After(std::chrono::seconds(10));
  }
}

absl::Status UnusedFolders::Clear(const std::string& directory, Judge judge) {
  const auto clear = [&](const std::string& path) -> absl::Status {
    // A lock makes a starting server pass the folder by, so it is taken only if there is work.
    const std::vector<std::string> files = SnapshotFilesIn(path);
    const auto left = left_.find(path);
    if ((files.empty() && path == directory) || (left != left_.end() && left->second == files)) {
      return absl::OkStatus();
    }
    const absl::StatusOr<engine::Fd> lock = LockFolder(path);
    if (!GUARD("folders.locked", lock.ok())) {
      return absl::OkStatus();
    }
    ASSIGN_OR_RETURN(const SnapshotDirectory folder, SnapshotDirectory::Open(path));
    const absl::StatusOr<bool> may_go = (this->*judge)(folder);
    if (absl::IsUnavailable(may_go.status()) || absl::IsDeadlineExceeded(may_go.status())) {
      return may_go.status();
    }
    if (!may_go.value_or(false)) {
      left_[path] = SnapshotFilesIn(path);
      engine::Log(engine::Severity::kWarning, "no erasure reaches a folder of unused snapshots",
                  {{"folder", path},
                   {"why", may_go.ok() ? "they are of another store"
                                       : engine::MessageOf(may_go.status())}});
      return absl::OkStatus();
    }
    std::error_code error;
    for (const std::string& file : SnapshotFilesIn(path)) {
      std::filesystem::remove(file, error);
      RETURN_IF_ERROR(FolderError(error, file));
    }
    // A folder with somebody else's files stays.
    if (path != directory && !std::filesystem::remove(path, error)) {
      left_[path] = {};
    }
    return absl::OkStatus();
  };
  absl::Status status;
  for (const std::string& path : CacheFoldersIn(directory)) {
    status.Update(path == own_.path() ? absl::OkStatus() : clear(path));
  }
  return status;
}

absl::Status UnusedFolders::ClearEarlierClones() {
  const engine::ViewPtr view = store_.main().Last();
  if (!options_.named_directory.empty() || !view->refusal.ok() ||
      OriginalOf(projections::LineageIn(*view)).empty()) {
    return absl::OkStatus();
  }
  std::error_code error;
  for (std::filesystem::directory_iterator next(options_.home, error), end; !error && next != end;
       next.increment(error)) {
    const std::filesystem::path& directory = next->path();
    std::error_code ignored;
    if (directory == directory_ ||
        !GUARD("folders.same-database", exists(directory / database_mark_, ignored))) {
      continue;
    }
    RETURN_IF_ERROR(Clear(directory, &UnusedFolders::IsEarlierClone));
    if (SnapshotFilesIn(directory).empty() && CacheFoldersIn(directory).size() == 1) {
      if (const auto lock = LockFolder(directory); lock.ok()) {
        std::filesystem::remove(directory / database_mark_, ignored);
        std::filesystem::remove(directory, ignored);
      }
    }
  }
  return FolderError(error, options_.home);
}

// A copy that was restored over its original by mistake must not cost the original its snapshots.
absl::StatusOr<bool> UnusedFolders::IsEarlierClone(const SnapshotDirectory& folder) {
  ASSIGN_OR_RETURN(const std::vector<engine::Lineage> lineages, LineagesIn(folder));
  const engine::ViewPtr view = store_.main().Last();
  const engine::Lineage& own = projections::LineageIn(*view);
  return std::ranges::all_of(lineages, [&own](const engine::Lineage& other) {
    return GUARD("folders.earlier-clone", !OriginalOf(other).empty() &&
                                              OriginalOf(other) == OriginalOf(own) &&
                                              other.DetachmentId() < own.DetachmentId());
  });
}

absl::StatusOr<bool> UnusedFolders::TakeOver(const SnapshotDirectory& folder) {
  RETURN_IF_ERROR(
      CatchUpFollower(store_.journal(), store_.main().follower(), FolderQueryDeadline()));
  const engine::ViewPtr view = store_.main().follower().ViewForWriters();
  if (engine::ReasonOf(view->refusal) == engine::Reason::kOtherStore) {
    return view->refusal;
  }
  RETURN_IF_ERROR(view->Whole());
  ASSIGN_OR_RETURN(const std::vector<engine::Lineage> lineages, LineagesIn(folder));
  for (const engine::Lineage& lineage : lineages) {
    const std::string& id = lineage.newest().store_id;
    if (!GUARD("folders.same-store", id.empty() || id == projections::StoreIdIn(*view))) {
      return false;
    }
  }
  // The recovery uses a lost state of the audit only if it comes before that of the main lane.
  const absl::Status audit = TakeOverLane(folder, /*is_main=*/false);
  RETURN_IF_ERROR(TakeOverLane(folder, /*is_main=*/true));
  RETURN_IF_ERROR(audit);
  return true;
}

absl::Status UnusedFolders::TakeOverLane(const SnapshotDirectory& folder, bool is_main) {
  const char* lane = KeptState{.is_main = is_main, .view = {}}.lane();
  RETURN_IF_ERROR(folder.KeepLost(lane, store_.journal(), FolderQueryDeadline()));
  ASSIGN_OR_RETURN(std::vector<std::string> unproven, LostFilesToRead(folder, lane));
  ASSIGN_OR_RETURN(const std::vector<engine::Tx> snapshots, folder.List(lane));
  if (!snapshots.empty()) {
    const std::string name = SnapshotDirectory::NameOf(lane, snapshots.back());
    ASSIGN_OR_RETURN(const engine::SnapshotHeader header, folder.ReadHeader(name));
    const absl::Status agrees = CheckAgrees(store_.journal(), header, FolderQueryDeadline());
    if (absl::IsFailedPrecondition(agrees)) {
      unproven.push_back(name);  // Compaction can hide a loss.
    } else {
      RETURN_IF_ERROR(agrees);
      // It may be newer than the own snapshots, so it stays until one of those replaces it.
      std::error_code error;
      std::filesystem::rename(folder.path() + "/" + name, own_.path() + "/" + name, error);
      RETURN_IF_ERROR(FolderError(error, folder.path() + "/" + name));
      replaces_before_ = store_.main().follower().ViewForWriters()->tx;
    }
  }
  for (const std::string& name : unproven) {
    RETURN_IF_ERROR(Recover(folder, name, is_main));
  }
  return absl::OkStatus();
}

absl::Status UnusedFolders::Recover(const SnapshotDirectory& folder, const std::string& name,
                                    bool is_main) {
  engine::Follower reader(is_main ? options_.main() : options_.audit());
  RETURN_IF_ERROR(folder.Load(name, reader, store_.journal().catalogue()));
  // The recovery saves the state once more, as an earlier one may end and remove this file.
  const KeptState state{is_main, reader.view()};
  RETURN_IF_ERROR(own_.SaveDropped(state.lane(), *state.view));
  if (is_main) {
    store_.identity().NoteKept(state.view);
    store_.main().follower().Withhold();
  }
  store_.kept().Add(state);
  return absl::OkStatus();
}

}  // namespace api
