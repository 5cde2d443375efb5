#include "engine/startup/snapshots.h"

#include <algorithm>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/state/history.h"

namespace engine::inline libhalo {
namespace {

// A page of the verification; a store that is slower is asked again.
constexpr Duration kPageTimeout = std::chrono::seconds(30);
// Comparing the snapshots with the store may be the last thing that a stopping server does.
constexpr Duration kCompareTimeout = std::chrono::seconds(2);
// A quiet lane is saved after this many intervals, long before compaction passes its snapshot.
constexpr int kIntervalsBetweenSaves = 20;

std::uint64_t RowsOf(const View& view) {
  std::uint64_t rows = 0;
  for (const StreamView& stream : view.streams) {
    rows += Raw(stream.position);
  }
  return rows;
}

bool IsHealthy(const View& view) {
  return std::ranges::all_of(view.streams, [](const StreamView& stream) {
    return stream.health.ok() && !GUARD_AGAINST("snapshots.not-partial", stream.is_partial);
  });
}

Timestamp NewestTimeIn(const SnapshotHeader& header) {
  Timestamp newest;
  for (const SavedStream& stream : header.streams) {
    newest = std::max(newest, stream.at);
  }
  return newest;
}

// A stream that has resumed from its own files has left out rows too.
void AddResumedStreams(const View& view, Cursors& unverified) {
  for (const StreamView& stream : view.streams) {
    if (GUARD_AGAINST("disk.verified", stream.has_skipped_rows) &&
        stream.image->SavedVersion(stream.fold_version) == kSavedElsewhere) {
      std::erase_if(unverified,
                    [&stream](const StreamCursor& other) { return other.stream == stream.stream; });
      unverified.push_back({stream.stream, stream.position, stream.digest});
    }
  }
}

// A restore looks like damage to the verifier, but the follower must keep the state that it drops.
// Returns false if the history is the one at which the follower had counted `changes`.
bool WasRestored(Journal& journal, Follower& follower, const StreamCursor& saved,
                 std::uint64_t changes) {
  const auto deadline = Deadline::After(kPageTimeout);
  if (ConfirmHistory(journal, follower, deadline).ok()) {
    if (follower.history_changes() == changes) {
      return false;
    }
    const SnapshotHeader header{.streams = {{.cursor = saved, .at = {}}}};
    if (absl::IsFailedPrecondition(CheckAgrees(journal, header, deadline))) {
      return true;
    }
  }
  // It is damage, or the snapshot's history has just come back.
  follower.RebuildDiverged({&saved.stream, 1});
  return true;
}

}  // namespace

std::unique_ptr<Snapshots> Snapshots::Open(const SnapshotOptions& options, bool is_loss_known) {
  if (options.dir.empty()) {
    return nullptr;
  }
  absl::StatusOr<SnapshotDirectory> directory = SnapshotDirectory::Open(options.dir);
  if (!directory.ok()) {
    Log(Severity::kWarning, "snapshots are disabled: every start reads all rows",
        {{"why", directory.status().ToString()}});
    return nullptr;
  }
  return std::unique_ptr<Snapshots>(new Snapshots(*std::move(directory), options, is_loss_known));
}

Snapshots::Snapshots(SnapshotDirectory directory, const SnapshotOptions& options,
                     bool is_loss_known)
    : shared_directory_(std::make_shared<SnapshotDirectory>(std::move(directory))),
      options_(options),
      is_loss_known_(is_loss_known) {}

Snapshots::~Snapshots() {
  verifier_.reset();
  if (saver_ != nullptr) {
    saver_.reset();
    for (Lane& lane : lanes_) {
      SaveIfGrown(lane, 1);
      NoteProgress(lane);
    }
  }
}

absl::Status Snapshots::Restore(std::string name, Follower& follower, Journal& journal) {
  const std::string series = name == "main" && !options_.series.empty() ? options_.series : name;
  Lane lane{.name = std::move(name),
            .series = series,
            .follower = &follower,
            .journal = &journal,
            .unverified = {},
            .verifier = {}};
  // A data directory notices a loss by itself, and Restore would count it again.
  if (is_loss_known_) {
    RETURN_IF_ERROR(directory_.KeepLost(lane.name, journal, Deadline::Infinite()));
  }
  ASSIGN_OR_RETURN(const std::optional<RestoredSnapshot> header,
                   directory_.Restore(lane.name, follower, journal, Deadline::Infinite(), series));
  if (header.has_value()) {
    const bool is_own = header->file.series == series;
    if (!is_own) {
      RETURN_IF_ERROR(follower.DropStatesThatDiffer(journal, Deadline::Infinite()));
    }
    const ViewPtr view = follower.view();
    lane.saved_rows = is_own ? RowsOf(*view) : 0;
    lane.restored = header->file.name;
    for (const SavedStream& saved : header->streams) {
      const StreamView& stream = *view->Find(saved.cursor.stream);
      lane.unverified.push_back({stream.stream, stream.position, stream.digest});
    }
    Log(Severity::kInfo, "loaded a snapshot",
        {{"lane", lane.name}, {"tx", Raw(header->tx)}, {"rows_left_out", RowsOf(*view)}});
  }
  lane.history_changes = lane.follower->history_changes();
  lanes_.push_back(std::move(lane));
  return absl::OkStatus();
}

void Snapshots::Start(Journal& journal) {
  for (Lane& lane : lanes_) {
    AddResumedStreams(*lane.follower->view(), lane.unverified);
    if (!options_.series.empty()) {
      lane.noted = ReadVerified(directory_.path(), lane.name);
    }
    if (lane.unverified.empty()) {
      continue;
    }
    lane.is_verifying = true;
    lane.verifier = std::make_unique<HistoryVerifier>(
        journal, lane.unverified,
        [&lane, changes = lane.history_changes](StreamId stream, const absl::Status& why) {
          const auto saved = std::ranges::find(lane.unverified, stream, &StreamCursor::stream);
          if (GUARD("snapshots.restore-is-no-damage",
                    !WasRestored(*lane.journal, *lane.follower, *saved, changes))) {
            // Reading it again ends where the damage is.
            lane.follower->Rebuild({&stream, 1}, why);
          }
        },
        lane.noted);
  }
  saver_ = std::make_unique<Ticker>("snapshots", options_.interval, [this] {
    const MutexLock lock(saving_);
    for (Lane& lane : lanes_) {
      const Duration age = SystemClock().SinceBoot() - lane.saved_at;
      const bool is_recent =
          GUARD("snapshots.by-age", age < kIntervalsBetweenSaves * options_.interval);
      SaveIfGrown(lane, is_recent ? options_.rows : 1);
    }
  });
  verifier_ =
      std::make_unique<Ticker>("verify-history", options_.verify_interval, [this] { Verify(); });
}

absl::Status Snapshots::KeepPrevious(const std::set<std::string>& previous) {
  const MutexLock lock(saving_);
  Lane& lane = *std::ranges::find(lanes_, "main", &Lane::name);
  ASSIGN_OR_RETURN(const std::vector<SnapshotFile> files, directory_.ListAll(lane.name));
  std::set<std::string> seen;
  for (auto file = files.rbegin(); file != files.rend(); ++file) {
    const bool is_newest = seen.insert(file->series).second;
    if (file->series != lane.series && !(is_newest && previous.contains(file->series))) {
      lane.outdated.push_back(file->name);
    }
  }
  if (seen.contains(lane.series)) {
    RemoveOutdated(lane);
  }
  std::vector<StreamId> kept = options_.never_purged;
  const ViewPtr view = lane.follower->view();
  for (const StreamView& stream : view->streams) {
    if (stream.image->SavedVersion(stream.fold_version) != kSavedElsewhere) {
      kept.push_back(stream.stream);
    }
  }
  return TrimOtherSeries(lane, Tx{INT64_MAX}, kept);
}

// A file that stays is removed after the next start.
void Snapshots::RemoveOutdated(Lane& lane) const {
  for (const std::string& name : std::exchange(lane.outdated, {})) {
    directory_.Remove(name).IgnoreError();
  }
}

absl::Status Snapshots::TrimOtherSeries(const Lane& lane, Tx tx,
                                        const std::vector<StreamId>& streams) const {
  ASSIGN_OR_RETURN(const std::vector<SnapshotFile> files, directory_.ListAll(lane.name));
  for (const SnapshotFile& file : files) {
    if (GUARD_AGAINST("library.purge-other-builds", file.series != lane.series && file.tx < tx) &&
        !directory_.KeepStatesOf(file.name, streams).ok()) {
      RETURN_IF_ERROR(directory_.Remove(file.name));
    }
  }
  return directory_.RemoveBefore(lane.name, Tx::kBeforeFirst);  // It removes unfinished files.
}

absl::Status Snapshots::RemoveLostWithStateOf(const std::vector<StreamId>& streams) {
  const MutexLock lock(saving_);
  ASSIGN_OR_RETURN(const std::vector<std::string> names, directory_.ListLost("main"));
  const auto has_state = [&streams](const SavedStream& stream) {
    return stream.fold_version != kSavedElsewhere &&
           std::ranges::count(streams, stream.cursor.stream) > 0;
  };
  for (const std::string& name : names) {
    const absl::StatusOr<SnapshotHeader> header = directory_.ReadHeader(name);
    if (!header.ok() || std::ranges::any_of(header->streams, has_state)) {
      RETURN_IF_ERROR(directory_.Remove(name));
    }
  }
  return directory_.RemoveBefore("main", Tx::kBeforeFirst);  // It syncs the directory.
}

// The old ones go only once there is a new one, because they may be all that proves a lost history.
absl::Status Snapshots::ReplaceBefore(Tx tx) {
  const MutexLock lock(saving_);
  Lane& lane = *std::ranges::find(lanes_, "main", &Lane::name);
  ASSIGN_OR_RETURN(std::vector<Tx> saved, directory_.List(lane.series));
  if (!saved.empty() && saved.back() < tx) {
    SaveIfGrown(lane, 0);
    ASSIGN_OR_RETURN(saved, directory_.List(lane.series));
  }
  if (!saved.empty() && saved.back() < tx) {
    return absl::UnavailableError("a new snapshot could not be saved");
  }
  return directory_.RemoveBefore(lane.series, tx);
}

absl::Status Snapshots::RemoveBefore(Tx tx, Timestamp at) {
  absl::Status removed;
  {
    const MutexLock lock(saving_);
    for (Lane& lane : lanes_) {
      removed.Update(RemoveLostBefore(lane, at));
      removed.Update(TrimOtherSeries(lane, tx, options_.never_purged));
    }
  }
  if (!ReplaceBefore(tx).ok()) {
    const MutexLock lock(saving_);
    Lane& lane = *std::ranges::find(lanes_, "main", &Lane::name);
    lane.saved_rows = 0;
    removed.Update(directory_.RemoveBefore(lane.series, tx));
  }
  return removed;
}

// The transactions of two histories cannot be compared, but their times can.
absl::Status Snapshots::RemoveLostBefore(Lane& lane, Timestamp at) {
  if (lane.history_changes != lane.follower->history_changes()) {
    KeepLostHistory(lane);
  }
  if (lane.history_changes != lane.follower->history_changes()) {
    return absl::UnavailableError("the snapshots could not be compared with the store");
  }
  ASSIGN_OR_RETURN(DatedFiles lost, ListLostByTime(lane.name));
  std::erase_if(lost,
                [at](const auto& file) { return GUARD("library.purge-lost", file.first >= at); });
  for (const auto& [time, name] : lost) {
    RETURN_IF_ERROR(directory_.Remove(name));
  }
  return absl::OkStatus();
}

absl::StatusOr<Snapshots::DatedFiles> Snapshots::ListLostByTime(const std::string& lane) const {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, directory_.ListLost(lane));
  DatedFiles files;
  for (const std::string& name : names) {
    const absl::StatusOr<SnapshotHeader> header = directory_.ReadHeader(name);
    files.emplace_back(header.ok() ? NewestTimeIn(*header) : Timestamp{INT64_MIN}, name);
  }
  std::ranges::sort(files);
  return files;
}

std::string Snapshots::FindStoreId(const LineageFormat& format) const {
  std::vector<std::string> names;  // The best one comes last.
  for (const auto& [time, name] : ListLostByTime("main").value_or(DatedFiles())) {
    names.push_back(name);
  }
  for (const auto& file : directory_.ListAll("main").value_or(std::vector<SnapshotFile>())) {
    names.push_back(file.name);
  }
  for (; !names.empty(); names.pop_back()) {
    const std::unique_ptr<Projection> lineage = MakeLineageProjection(format);
    if (directory_.LoadStream(names.back(), *lineage).ok()) {
      const auto image = std::static_pointer_cast<const Lineage>(lineage->Publish());
      if (!image->branches.empty()) {
        return image->newest().store_id;
      }
    }
  }
  return "";
}

// A save would remove such snapshots, and the next start would report their loss again.
void Snapshots::KeepLostHistory(Lane& lane) {
  const std::uint64_t changes = lane.follower->history_changes();
  const auto deadline = Deadline::After(kCompareTimeout);
  const absl::Status kept = directory_.KeepLost(lane.name, *lane.journal, deadline);
  if (!kept.ok()) {
    Log(Severity::kWarning, "the snapshots could not be compared with the store",
        {{"lane", lane.name}, {"why", kept.ToString()}});
    return;
  }
  lane.history_changes = changes;
  lane.saved_rows = 0;  // The new history may be shorter.
}

bool Snapshots::SaveIfGrown(Lane& lane, std::uint64_t rows) {
  if (!GUARD("snapshots.keep-lost", lane.history_changes == lane.follower->history_changes())) {
    KeepLostHistory(lane);
  }
  const ViewPtr view = lane.follower->view();
  const std::uint64_t now = RowsOf(*view);
  if (now < lane.saved_rows + rows || !IsHealthy(*view) ||
      lane.history_changes != lane.follower->history_changes()) {
    return false;
  }
  const Duration start = SystemClock().SinceBoot();
  const absl::Status saved = directory_.Save(lane.series, *view);
  lane.is_failing = !saved.ok();
  failing_lanes_ = std::ranges::count(lanes_, true, &Lane::is_failing);
  if (!saved.ok()) {
    Log(Severity::kWarning, "a snapshot could not be saved",
        {{"lane", lane.name}, {"why", saved.ToString()}});
    return false;
  }
  RemoveOutdated(lane);
  lane.saved_rows = now;
  lane.saved_at = start;
  const Duration took = SystemClock().SinceBoot() - start;
  Log(Severity::kInfo, "saved a snapshot",
      {{"lane", lane.name},
       {"tx", Raw(view->tx)},
       {"seconds", std::chrono::duration<double>(took).count()}});
  return true;
}

bool Snapshots::LeftOutAny(const Lane& lane, const std::vector<StreamId>& streams) const {
  if (lane.restored.empty() || streams.empty()) {
    return false;
  }
  const absl::StatusOr<SnapshotHeader> header = directory_.ReadHeader(lane.restored);
  return header.ok() && std::ranges::any_of(header->streams, [&](const SavedStream& saved) {
           return std::ranges::count(streams, saved.cursor.stream) > 0 &&
                  std::ranges::count(lane.unverified, saved.cursor) == 0;
         });
}

std::vector<ViewPtr> Snapshots::LoadLost(const std::string& lane,
                                         const std::function<Projections()>& make,
                                         const std::vector<StreamId>& checked,
                                         const Catalogue& catalogue) {
  std::vector<ViewPtr> views;
  const auto load = [&](const std::string& name) {
    Follower follower(make());
    const absl::Status loaded = directory_.Load(name, follower, catalogue);
    if (loaded.ok()) {
      views.push_back(follower.view());
    } else {
      unreadable_.insert(name);
      Log(Severity::kError, "a state of a lost history cannot be read",
          {{"file", directory_.path() + "/" + name}, {"why", loaded.ToString()}});
    }
    return loaded.ok();
  };
  std::vector<std::pair<Timestamp, std::string>> snapshots;
  for (const std::string& name : directory_.ListLost(lane).value_or(std::vector<std::string>())) {
    if (name.ends_with(SnapshotDirectory::kDroppedEnding)) {
      load(name);
    } else if (!name.ends_with(".tmp")) {
      const auto header = directory_.ReadHeader(name);
      snapshots.emplace_back(header.ok() ? NewestTimeIn(*header) : Timestamp{INT64_MAX}, name);
    }
  }
  // No snapshot is saved during a recovery, so the newest has all denials of those before it.
  std::ranges::sort(snapshots);
  while (!snapshots.empty() && !load(snapshots.back().second)) {
    snapshots.pop_back();
  }
  const Lane& restored = *std::ranges::find(lanes_, lane, &Lane::name);
  if (LeftOutAny(restored, checked)) {
    load(restored.restored);
  }
  return views;
}

void Snapshots::SaveDropped(const std::string& lane, const View& view) const {
  if (const absl::Status saved = directory_.SaveDropped(lane, view); !saved.ok()) {
    Log(Severity::kWarning, "a state of a lost history could not be saved",
        {{"lane", lane}, {"why", saved.ToString()}});
  }
}

void Snapshots::ReplaceLost() {
  const MutexLock lock(saving_);
  for (Lane& lane : lanes_) {
    lane.saved_rows = 0;
    if (!GUARD("snapshots.save-recovered", SaveIfGrown(lane, 0)) && lane.name == "main") {
      return;
    }
    const auto names = directory_.ListLost(lane.name).value_or(std::vector<std::string>());
    for (const std::string& name : names) {
      const absl::Status removed =
          unreadable_.contains(name) ? absl::OkStatus() : directory_.Remove(name);
      if (!removed.ok()) {
        Log(Severity::kWarning, "a state of a lost history could not be removed",
            {{"why", removed.ToString()}});
      }
    }
  }
}

void Snapshots::Verify() {
  for (Lane& lane : lanes_) {
    if (!lane.is_verifying || lane.verifier->Step(Deadline::After(kPageTimeout))) {
      continue;
    }
    Log(Severity::kInfo, "read again what the snapshot left out",
        {{"lane", lane.name}, {"rows", lane.verifier->rows()}});
    lane.is_verifying = false;
  }
  if (next_note_.HasPassed()) {
    next_note_ = Deadline::After(options_.interval);
    for (Lane& lane : lanes_) {
      NoteProgress(lane);
    }
  }
}

// The follower has checked the rows that it has folded. So once those that the start left out have
// been verified, the whole stream is.
void Snapshots::NoteProgress(Lane& lane) const {
  if (options_.series.empty()) {
    return;
  }
  VerifiedCursors verified = lane.verifier ? lane.verifier->verified() : VerifiedCursors();
  const ViewPtr view = lane.follower->view();
  for (const StreamView& stream : view->streams) {
    const auto skipped = std::ranges::find(lane.unverified, stream.stream, &StreamCursor::stream);
    const auto reached = verified.find(stream.stream);
    const bool has_caught_up = reached != verified.end() &&
                               skipped->position != Position::kBeforeFirst &&
                               reached->second.position >= skipped->position;
    if (stream.health.ok() &&
        GUARD("snapshots.notes-only-verified", !stream.has_skipped_rows || has_caught_up)) {
      verified[stream.stream] = {stream.stream, stream.position, stream.digest};
    }
  }
  verified.insert(lane.noted.begin(), lane.noted.end());
  if (verified != lane.noted) {
    NoteVerified(directory_.path(), lane.name, verified);
    lane.noted = std::move(verified);
  }
}

}  // namespace engine::inline libhalo
