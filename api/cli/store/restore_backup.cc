// `halo restore-backup`.

#include <algorithm>
#include <filesystem>

#include "api/cli/core/nouns.h"
#include "api/cli/core/progress.h"
#include "api/cli/core/report.h"
#include "api/cli/store/commands.h"
#include "api/cli/store/storage.h"
#include "api/cli/store/store.h"
#include "api/cli/store/store_layout.h"
#include "api/common/json_path.h"
#include "api/replica/store_identity.h"
#include "engine/backend/reader.h"
#include "engine/backend/stream_name.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "engine/sqlite/restore.h"
#include "engine/startup/snapshot.h"
#include "engine/state/follower.h"
#include "projections/all.h"

namespace api::cli {
namespace {

struct RestoreBackupFlags : BackupFlags {
  std::string keep;
  std::string cache_dir;
  std::string accepted_store;
  bool creates = false;
};

// Returns a free name beside the backup, such as replaced-20261227T140200.
std::string PlaceForReplacedStore(const std::string& backup) {
  std::string time = engine::FormatTimestamp(engine::SystemClock().Now()).substr(0, 19);
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  const std::string first = std::filesystem::path(backup).replace_filename("replaced-" + time);
  std::string place = first;
  std::error_code ignored;
  for (int number = 2; std::filesystem::exists(place, ignored); ++number) {
    place = first + "-" + std::to_string(number);
  }
  return place;
}

absl::StatusOr<engine::Branch> NewestBranchOf(const engine::file::BackupRows& backup) {
  const engine::LineageFormat lineage = StoreLayout::Of(backup.catalogue).lineage;
  const auto tail = std::ranges::find(backup.tails, lineage.stream, &engine::StreamTail::stream);
  if (tail == backup.tails.end() || tail->position == engine::Position::kBeforeFirst) {
    return engine::Branch();
  }
  ASSIGN_OR_RETURN(const auto rows, backup.read(*tail, tail->position));
  return lineage.decode(rows.at(0).payload);
}

// Compares the oldest row of each stream that compaction has left in both.
absl::StatusOr<bool> SharesRecord(const engine::file::BackupRows& backup, engine::Journal& journal,
                                  const std::vector<engine::StreamTail>& tails) {
  for (const engine::StreamTail& tail : backup.tails) {
    if (std::ranges::count(tails, tail.stream, &engine::StreamTail::stream) == 0) {
      continue;
    }
    ASSIGN_OR_RETURN(auto theirs, backup.read(tail, engine::Position{1}));
    while (!theirs.empty()) {
      const absl::StatusOr<engine::Record> ours =
          ReadRowFrom(journal, tail.stream, theirs[0].position, engine::Deadline::Infinite());
      if (engine::IsHistoryChanged(ours.status())) {
        break;  // The store's stream ends before that row.
      }
      RETURN_IF_ERROR(ours.status());
      if (ours->digest == theirs[0].digest && ours->at == theirs[0].at) {
        return true;
      }
      if (ours->position == theirs[0].position) {
        break;
      }
      ASSIGN_OR_RETURN(theirs, backup.read(tail, ours->position));
    }
  }
  return false;
}

// Any backup may replace an empty store.
absl::StatusOr<bool> IsBackupOfStore(const engine::file::BackupRows& backup,
                                     const engine::Branch& theirs, const StorageFlags& flags) {
  ASSIGN_OR_RETURN(const auto store, OpenStore(flags, Stores::kAny));
  ASSIGN_OR_RETURN(const engine::Branch ours, ReadNewestBranch(store->journal()));
  ASSIGN_OR_RETURN(const auto tails, store->journal().Tails(engine::Deadline::Infinite()));
  const auto is_empty = [](const auto& tail) { return tail.tx == engine::Tx::kBeforeFirst; };
  if (std::ranges::all_of(tails, is_empty) ||
      (!ours.store_id.empty() && ours.store_id == theirs.store_id)) {
    return true;
  }
  if (GUARD_AGAINST("restore-backup.detached", ours.is_detached || theirs.is_detached)) {
    return false;
  }
  return SharesRecord(backup, store->journal(), tails);
}

// Sets `is_other` for an accepted backup of another store.
absl::Status CheckBackupsStore(const RestoreBackupFlags& flags, bool& is_other,
                               const engine::file::BackupRows& backup) {
  ASSIGN_OR_RETURN(const engine::Branch branch, NewestBranchOf(backup));
  const absl::StatusOr<bool> is_own = IsBackupOfStore(backup, branch, flags.store);
  // If damage hides the store's id, the next start compares the backup with its snapshots.
  if (absl::IsDataLoss(is_own.status()) || absl::IsFailedPrecondition(is_own.status())) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(is_own.status());
  is_other = !*is_own;
  const std::string id = branch.store_id.empty() ? kNoStoreId : branch.store_id;
  const std::string accepted = engine::LowerCase(engine::Trim(flags.accepted_store, " \t\r\n"));
  if (GUARD_AGAINST("restore-backup.other-store", is_other && accepted != id)) {
    return absl::FailedPreconditionError(
        flags.file + " is a backup of another store than the one in " + flags.store.data_dir +
        "; check both names, or give --accept-store " + id);
  }
  return absl::OkStatus();
}

// A snapshot cannot hold a damaged stream, so this gives each as empty and says so in `unread`.
absl::StatusOr<engine::View> ReadableState(engine::Journal& journal, engine::Follower& follower,
                                           std::vector<std::string>& unread) {
  const engine::ViewPtr empty = follower.view();
  RETURN_IF_ERROR(follower.Replay(journal, std::nullopt, engine::Deadline::Infinite()));
  engine::View view = *follower.view();
  for (engine::StreamView& stream : view.streams) {
    if (!GUARD("restore-backup.sound-streams", stream.health.ok())) {
      unread.push_back("stream " + engine::NameInCatalogue(journal.catalogue(), stream.stream));
      stream = *empty->Find(stream.stream);
    }
  }
  return view;
}

// Saves the snapshots that a server saves when it stops. The next start finds them ahead of the
// store, and commits their denials again. Damage must not stop a restore, so it is only listed in
// `unread`.
absl::Status SaveReplacedState(const RestoreBackupFlags& flags, bool is_other,
                               std::vector<std::string>& unread) {
  const auto store = OpenStore(flags.store, Stores::kAny);
  if (absl::IsDataLoss(store.status()) || absl::IsFailedPrecondition(store.status())) {
    unread.push_back(engine::MessageOf(store.status()));
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(store.status());
  engine::Journal& journal = (*store)->journal();
  if (StoreLayout::Of(journal.catalogue()).is_program) {
    return absl::OkStatus();  // Only the server has denials.
  }
  ASSIGN_OR_RETURN(
      const auto snapshots,
      engine::SnapshotDirectory::Open(flags.cache_dir.empty() ? flags.store.data_dir + "/snapshots"
                                                              : flags.cache_dir));
  for (const auto& [lane, make] : {std::pair("main", &projections::MainProjections),
                                   std::pair("audit", &projections::AuditProjections)}) {
    engine::Follower follower(make());
    const absl::StatusOr<engine::View> view = ReadableState(journal, follower, unread);
    if (absl::IsDataLoss(view.status())) {
      unread.push_back(engine::MessageOf(view.status()));
      continue;
    }
    RETURN_IF_ERROR(view.status());
    // Saving would remove what an earlier restore has left for the next start.
    RETURN_IF_ERROR(snapshots.KeepLost(lane, journal, engine::Deadline::Infinite()));
    // With a snapshot of the replaced store, the next start would refuse the accepted one.
    if (GUARD_AGAINST("restore-backup.accepted", is_other)) {
      RETURN_IF_ERROR(snapshots.RemoveBefore(lane, engine::Tx{UINT64_MAX}));
    } else {
      RETURN_IF_ERROR(snapshots.Save(lane, *view));
    }
  }
  return absl::OkStatus();
}

engine::Tx LastTxOfBackup(const std::vector<engine::StreamTail>& tails) {
  engine::Tx last{};
  for (const engine::StreamTail& tail : tails) {
    last = std::max(last, tail.tx);
  }
  return last;
}

void PrintRestoredBackup(const JsonValue& result, std::ostream& out) {
  out << "verified and restored " << Cell(result, "file") << ", up to transaction "
      << Cell(result, "tx") << "\n";
  if (FlagAt(result, "programStore")) {
    if (!Cell(result, "kept").empty()) {
      out << "kept the replaced store in " << Cell(result, "kept")
          << "; only that has the writes since the backup\n";
    }
    out << "the program's jobs wait until you have run `halo recover confirm`\n";
    return;
  }
  if (Cell(result, "kept").empty()) {
    out << "there was no store to replace\n";
  } else {
    out << "kept the replaced store in " << Cell(result, "kept") << "\n";
  }
  if (FlagAt(result, "otherStore")) {
    out << "that was another store, so none of its denials and writes are taken over\n";
  } else if (!Cell(result, "unread").empty()) {
    out << "it is damaged, and denials in this part may stay lost: " << Cell(result, "unread")
        << "\n";
  }
  out << "the next start commits the denials of its snapshots again, and holds the store until you "
         "have run `halo recover confirm`\n";
}

absl::Status RestoreBackupFile(const RestoreBackupFlags& flags, Format format, std::ostream& out) {
  if (!flags.store.database_url_file.empty()) {
    return absl::InvalidArgumentError(
        "this command restores a data directory; restore Postgres with pg_restore");
  }
  // A mistyped directory would otherwise get a store of its own, and the command would succeed.
  std::error_code ignored;
  const bool has_store = std::filesystem::exists(flags.store.data_dir + "/halo.db", ignored) ||
                         std::filesystem::exists(flags.store.data_dir + "/streams", ignored);
  if (!GUARD("restore-backup.right-directory", has_store || flags.creates)) {
    return absl::FailedPreconditionError(
        flags.store.data_dir + " has no store; check --data-dir, or give --create for a new one");
  }
  std::vector<std::string> unread;
  bool is_other = false;
  const engine::file::RestoreOptions options{
      .backup = flags.file,
      .dir = flags.store.data_dir,
      .keep = flags.keep.empty() ? PlaceForReplacedStore(flags.file) : flags.keep,
      .check_backup = std::bind_front(CheckBackupsStore, std::cref(flags), std::ref(is_other)),
      .before_replacing = [&] { return SaveReplacedState(flags, is_other, unread); }};
  Progress progress("verifying and restoring the backup", 0);
  progress.ShowLabel();
  ASSIGN_OR_RETURN(const engine::file::Restored restored, engine::file::RestoreBackup(options));
  progress.Clear();
  JsonObject result{{"file", flags.file},
                    {"tx", Raw(LastTxOfBackup(restored.tails))},
                    {"verified", true},
                    {"needsConfirmation", true},
                    {"unread", JsonTexts(unread)}};
  if (restored.has_replaced) {
    result.emplace("kept", options.keep);
  }
  if (is_other) {
    result.emplace("otherStore", true);
  }
  if (IsProgramStore(flags.store)) {
    result.emplace("programStore", true);
  }
  return PrintResult(JsonValue(std::move(result)), format, out, PrintRestoredBackup);
}

}  // namespace

void AddRestoreBackupCommand(Command& halo) {
  Command& restore = halo.AddCommand("restore-backup",
                                     "replace a stopped server's or program's store with a backup",
                                     "halo restore-backup --data-dir ./halo-data monday.db");
  auto& flags = restore.Bind(RestoreBackupFile);
  restore.Add("FILE", &flags.file, "the backup", {.required = true});
  restore.Add("--data-dir", &flags.store.data_dir, "the data directory", {.shows_default = true});
  restore.Add("--create", &flags.creates, "accept a data directory that has no store");
  restore.Add("--accept-store", &flags.accepted_store,
              "accept a backup of another store with this id; none: it has no id",
              {.value_name = "ID"});
  restore.Add("--keep-dir", &flags.keep, "a new directory for the replaced store (beside FILE)");
  restore.Add("--cache-dir", &flags.cache_dir, "the server's --cache-dir, if it has one");
  // This option only leads to advice.
  restore.Add("--database-url-file", &flags.store.database_url_file, "", {.hidden = true});
}

}  // namespace api::cli
