#include "api/dispatch/snapshots.h"

#include <algorithm>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/history.h"

namespace api {
namespace {

// A page of the verification; a store that is slower is asked again.
constexpr engine::Duration kPageTimeout = std::chrono::seconds(30);
// Comparing the snapshots with the store may be the last thing that a stopping server does.
constexpr engine::Duration kCompareTimeout = std::chrono::seconds(2);
// A quiet lane is saved after this many intervals, long before compaction passes its snapshot.
constexpr int kIntervalsBetweenSaves = 20;

std::uint64_t RowsOf(const engine::View& view) {
  std::uint64_t rows = 0;
  for (const engine::StreamView& stream : view.streams) {
    rows += engine::Raw(stream.position);
  }
  return rows;
}

bool IsHealthy(const engine::View& view) {
  return std::ranges::all_of(view.streams,
                             [](const engine::StreamView& stream) { return stream.health.ok(); });
}

engine::Timestamp NewestTimeIn(const engine::SnapshotHeader& header) {
  engine::Timestamp newest;
  for (const engine::SavedStream& stream : header.streams) {
    newest = std::max(newest, stream.at);
  }
  return newest;
}

}  // namespace

std::unique_ptr<Snapshots> Snapshots::Open(const SnapshotOptions& options) {
  if (options.dir.empty()) {
    return nullptr;
  }
  absl::StatusOr<engine::SnapshotDirectory> directory =
      engine::SnapshotDirectory::Open(options.dir);
  if (!directory.ok()) {
    engine::Log(engine::Severity::kWarning, "snapshots are disabled: every start reads all rows",
                {{"why", directory.status().ToString()}});
    return nullptr;
  }
  return std::unique_ptr<Snapshots>(new Snapshots(*std::move(directory), options));
}

Snapshots::Snapshots(engine::SnapshotDirectory directory, const SnapshotOptions& options)
    : directory_(std::move(directory)),
      options_(options),
      is_loss_known_(engine::HistoryChanges() > 0) {}

Snapshots::~Snapshots() {
  verifier_.reset();
  if (saver_ != nullptr) {
    saver_.reset();
    for (Lane& lane : lanes_) {
      SaveIfGrown(lane, 1);
    }
  }
}

absl::Status Snapshots::Restore(std::string name, engine::Follower& follower,
                                engine::Journal& journal) {
  Lane lane{.name = std::move(name),
            .follower = &follower,
            .journal = &journal,
            .unverified = {},
            .verifier = {}};
  // A data directory notices a loss by itself, and Restore would count it again.
  if (is_loss_known_) {
    RETURN_IF_ERROR(directory_.KeepLost(lane.name, journal, engine::Deadline::Infinite()));
  }
  ASSIGN_OR_RETURN(const std::optional<engine::SnapshotHeader> header,
                   directory_.Restore(lane.name, follower, journal, engine::Deadline::Infinite()));
  if (header.has_value()) {
    lane.saved_rows = RowsOf(*follower.view());
    lane.restored = engine::SnapshotDirectory::NameOf(lane.name, header->tx);
    for (const engine::SavedStream& stream : header->streams) {
      lane.unverified.push_back(stream.cursor);
    }
    engine::Log(
        engine::Severity::kInfo, "loaded a snapshot",
        {{"lane", lane.name}, {"tx", engine::Raw(header->tx)}, {"rows_left_out", lane.saved_rows}});
  }
  lane.history_changes = engine::HistoryChanges();
  lanes_.push_back(std::move(lane));
  return absl::OkStatus();
}

void Snapshots::Start(engine::Journal& journal) {
  for (Lane& lane : lanes_) {
    if (lane.unverified.empty()) {
      continue;
    }
    lane.verifier = std::make_unique<engine::HistoryVerifier>(
        journal, lane.unverified,
        [follower = lane.follower](engine::StreamId stream, const absl::Status& why) {
          // Reading it again ends where the damage is.
          follower->Rebuild({&stream, 1}, why);
        });
  }
  saver_ = std::make_unique<Ticker>("snapshots", options_.interval, [this] {
    const engine::MutexLock lock(saving_);
    for (Lane& lane : lanes_) {
      const engine::Duration age = engine::SystemClock().SinceBoot() - lane.saved_at;
      const bool is_recent =
          GUARD("snapshots.by-age", age < kIntervalsBetweenSaves * options_.interval);
      SaveIfGrown(lane, is_recent ? options_.rows : 1);
    }
  });
  verifier_ =
      std::make_unique<Ticker>("verify-history", options_.verify_interval, [this] { Verify(); });
}

// The old ones go only once there is a new one, because they may be all that proves a lost history.
absl::Status Snapshots::ReplaceBefore(engine::Tx tx) {
  const engine::MutexLock lock(saving_);
  Lane& lane = *std::ranges::find(lanes_, "main", &Lane::name);
  ASSIGN_OR_RETURN(std::vector<engine::Tx> saved, directory_.List(lane.name));
  if (!saved.empty() && saved.back() < tx) {
    SaveIfGrown(lane, 0);
    ASSIGN_OR_RETURN(saved, directory_.List(lane.name));
  }
  if (!saved.empty() && saved.back() < tx) {
    return absl::UnavailableError("a new snapshot could not be saved");
  }
  return directory_.RemoveBefore(lane.name, tx);
}

// A save would remove such snapshots, and the next start would report their loss again.
void Snapshots::KeepLostHistory(Lane& lane) {
  const std::uint64_t changes = engine::HistoryChanges();
  const auto deadline = engine::Deadline::After(kCompareTimeout);
  const absl::Status kept = directory_.KeepLost(lane.name, *lane.journal, deadline);
  if (!kept.ok()) {
    engine::Log(engine::Severity::kWarning, "the snapshots could not be compared with the store",
                {{"lane", lane.name}, {"why", kept.ToString()}});
    return;
  }
  lane.history_changes = changes;
  lane.saved_rows = 0;  // The new history may be shorter.
}

bool Snapshots::SaveIfGrown(Lane& lane, std::uint64_t rows) {
  if (!GUARD("snapshots.keep-lost", lane.history_changes == engine::HistoryChanges())) {
    KeepLostHistory(lane);
  }
  const engine::ViewPtr view = lane.follower->view();
  const std::uint64_t now = RowsOf(*view);
  if (now < lane.saved_rows + rows || !IsHealthy(*view) ||
      lane.history_changes != engine::HistoryChanges()) {
    return false;
  }
  const engine::Duration start = engine::SystemClock().SinceBoot();
  if (const absl::Status saved = directory_.Save(lane.name, *view); !saved.ok()) {
    engine::Log(engine::Severity::kWarning, "a snapshot could not be saved",
                {{"lane", lane.name}, {"why", saved.ToString()}});
    return false;
  }
  lane.saved_rows = now;
  lane.saved_at = start;
  const engine::Duration took = engine::SystemClock().SinceBoot() - start;
  engine::Log(engine::Severity::kInfo, "saved a snapshot",
              {{"lane", lane.name},
               {"tx", engine::Raw(view->tx)},
               {"seconds", std::chrono::duration<double>(took).count()}});
  return true;
}

bool Snapshots::LeftOutAny(const Lane& lane, const std::vector<engine::StreamId>& streams) const {
  if (lane.restored.empty() || streams.empty()) {
    return false;
  }
  const absl::StatusOr<engine::SnapshotHeader> header = directory_.ReadHeader(lane.restored);
  return header.ok() && std::ranges::any_of(header->streams, [&](const engine::SavedStream& saved) {
           return std::ranges::count(streams, saved.cursor.stream) > 0 &&
                  std::ranges::count(lane.unverified, saved.cursor) == 0;
         });
}

std::vector<engine::ViewPtr> Snapshots::LoadLost(const std::string& lane,
                                                 const std::function<Projections()>& make,
                                                 const std::vector<engine::StreamId>& checked,
                                                 const engine::Catalogue& catalogue) {
  std::vector<engine::ViewPtr> views;
  const auto load = [&](const std::string& name) {
    engine::Follower follower(make());
    const absl::Status loaded = directory_.Load(name, follower, catalogue);
    if (loaded.ok()) {
      views.push_back(follower.view());
    } else {
      unreadable_.insert(name);
      engine::Log(engine::Severity::kError, "a state of a lost history cannot be read",
                  {{"file", directory_.path() + "/" + name}, {"why", loaded.ToString()}});
    }
    return loaded.ok();
  };
  std::vector<std::pair<engine::Timestamp, std::string>> snapshots;
  for (const std::string& name : directory_.ListLost(lane).value_or(std::vector<std::string>())) {
    if (name.ends_with(engine::SnapshotDirectory::kDroppedEnding)) {
      load(name);
    } else if (!name.ends_with(".tmp")) {
      const auto header = directory_.ReadHeader(name);
      snapshots.emplace_back(header.ok() ? NewestTimeIn(*header) : engine::Timestamp{INT64_MAX},
                             name);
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

void Snapshots::SaveDropped(const KeptState& state) const {
  if (const absl::Status saved = directory_.SaveDropped(state.lane(), *state.view); !saved.ok()) {
    engine::Log(engine::Severity::kWarning, "a state of a lost history could not be saved",
                {{"lane", state.lane()}, {"why", saved.ToString()}});
  }
}

void Snapshots::ReplaceLost() {
  const engine::MutexLock lock(saving_);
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
        engine::Log(engine::Severity::kWarning, "a state of a lost history could not be removed",
                    {{"why", removed.ToString()}});
      }
    }
  }
}

void Snapshots::Verify() {
  for (Lane& lane : lanes_) {
    if (lane.verifier == nullptr || lane.verifier->Step(engine::Deadline::After(kPageTimeout))) {
      continue;
    }
    engine::Log(engine::Severity::kInfo, "read again what the snapshot left out",
                {{"lane", lane.name}, {"rows", lane.verifier->rows()}});
    lane.verifier.reset();
  }
}

}  // namespace api
