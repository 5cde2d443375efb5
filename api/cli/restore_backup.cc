// `halo restore-backup`.

#include <algorithm>
#include <filesystem>

#include "api/cli/nouns.h"
#include "api/cli/progress.h"
#include "api/cli/report.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/file/restore.h"
#include "engine/follower.h"
#include "engine/snapshot.h"
#include "engine/stream_name.h"
#include "projections/all.h"

namespace api::cli {
namespace {

struct RestoreBackupFlags : BackupFlags {
  std::string keep;
  std::string cache_dir;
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
// store, and commits their denials again. Damage must not stop a restore, so it goes to `unread`.
absl::Status SaveReplacedState(const RestoreBackupFlags& flags, std::vector<std::string>& unread) {
  const auto store = OpenStore(flags.store);
  if (absl::IsDataLoss(store.status()) || absl::IsFailedPrecondition(store.status())) {
    unread.push_back(engine::MessageOf(store.status()));
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(store.status());
  engine::Journal& journal = (*store)->journal();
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
    if (!GUARD("restore-backup.twice", false)) {
      RETURN_IF_ERROR(snapshots.KeepLost(lane, journal, engine::Deadline::Infinite()));
    }
    if (!GUARD("restore-backup.denials", false)) {
      RETURN_IF_ERROR(snapshots.Save(lane, *view));
    }
  }
  return absl::OkStatus();
}

void PrintRestoredBackup(const JsonValue& result, std::ostream& out) {
  out << "verified and restored " << Cell(result, "file") << ", up to transaction "
      << Cell(result, "tx") << "\n";
  if (Cell(result, "kept").empty()) {
    out << "there was no store to replace, so repeat the kills and revocations since the backup\n";
    return;
  }
  out << "kept the replaced store in " << Cell(result, "kept") << "\n";
  if (!Cell(result, "unread").empty()) {
    out << "it is damaged, and denials in this part may stay lost: " << Cell(result, "unread")
        << "\n";
  }
  out << "the next start commits its denials again; `halo recover` then lists the other writes\n";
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
  const engine::file::RestoreOptions options{
      .backup = flags.file,
      .dir = flags.store.data_dir,
      .keep = flags.keep.empty() ? PlaceForReplacedStore(flags.file) : flags.keep,
      .before_replacing = [&] { return SaveReplacedState(flags, unread); }};
  Progress progress("verifying and restoring the backup", 0);
  progress.ShowLabel();
  ASSIGN_OR_RETURN(const engine::file::Restored restored, engine::file::RestoreBackup(options));
  progress.Clear();
  engine::Tx last{};
  for (const engine::StreamTail& tail : restored.tails) {
    last = std::max(last, tail.tx);
  }
  JsonObject result{
      {"file", flags.file}, {"tx", Raw(last)}, {"verified", true}, {"unread", JsonTexts(unread)}};
  if (restored.has_replaced) {
    result.emplace("kept", options.keep);
  }
  return PrintResult(JsonValue(std::move(result)), format, out, PrintRestoredBackup);
}

}  // namespace

void AddRestoreBackupCommand(Command& halo) {
  Command& restore =
      halo.AddCommand("restore-backup", "replace a stopped server's store with a backup",
                      "halo restore-backup --data-dir ./halo-data monday.db");
  auto& flags = restore.Bind(RestoreBackupFile);
  restore.Add("FILE", &flags.file, "the backup", {.required = true});
  restore.Add("--data-dir", &flags.store.data_dir, "the data directory", {.shows_default = true});
  restore.Add("--create", &flags.creates, "accept a data directory that has no store");
  restore.Add("--keep-dir", &flags.keep, "a new directory for the replaced store (beside FILE)");
  restore.Add("--cache-dir", &flags.cache_dir, "the server's --cache-dir, if it has one");
  // This option only leads to advice.
  restore.Add("--database-url-file", &flags.store.database_url_file, "", {.hidden = true});
}

}  // namespace api::cli
