// Snapshots of a server's lanes: used at its start, saved now and then in the background and when
// it stops. They only save time: whatever is wrong with them is logged, and the rows are read.
// Those of a history that the store has lost are kept (engine/snapshot.h) until the server has
// recovered from that.

#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "engine/base/ticker.h"
#include "engine/startup/history_verifier.h"
#include "engine/startup/snapshot.h"
#include "engine/state/follower.h"
#include "engine/state/lineage.h"

namespace engine::inline libhalo {

using Projections = std::vector<std::unique_ptr<Projection>>;

struct SnapshotOptions {
  // Where they are kept; empty: there are none.
  std::string dir;
  // A lane is saved when it has folded this many rows since it was saved last, looked at this
  // often. After 20 such intervals one row is enough.
  std::uint64_t rows = 20'000;
  Duration interval = std::chrono::seconds(30);
  // Between two pages of the rows that a start left out, which are read and checked afterwards.
  Duration verify_interval = std::chrono::milliseconds(50);
  // Only a program on the library sets these two. With a series for the main lane, it also notes
  // how far its rows have been verified, and a later start goes on from there.
  std::string series = {};
  // A purge leaves the states of these streams in the snapshots of other builds.
  std::vector<StreamId> never_purged = {};
};

// One thread until Start, and another one for SaveDropped and ReplaceLost; its own threads read
// views and the journal only.
class Snapshots {
 public:
  // Null when there are to be none, or the directory cannot be used.
  static std::unique_ptr<Snapshots> Open(const SnapshotOptions& options,
                                         bool is_loss_known = false);
  // Stops, and saves a last time what changed.
  ~Snapshots();

  // Puts the newest snapshot that holds into `follower`, which has folded nothing yet, if there is
  // one. The follower and the journal must outlive the object.
  //
  // Fails as SnapshotDirectory::Restore does: the store cannot be asked.
  absl::Status Restore(std::string lane, Follower& follower, Journal& journal);

  // Returns the lane's states of lost histories: each that was dropped, and the newest snapshot.
  // It adds the snapshot that Restore used if compaction has made one of `checked` unverifiable.
  // A file that cannot be read is logged and never removed.
  std::vector<ViewPtr> LoadLost(const std::string& lane, const std::function<Projections()>& make,
                                const std::vector<StreamId>& checked, const Catalogue& catalogue);
  // Returns the store's id in the main lane's newest snapshot that has one, even if Restore could
  // not use that snapshot. Those of lost histories count only if there is no other.
  std::string FindStoreId(const LineageFormat& format) const;
  // Logs a failure.
  void SaveDropped(const std::string& lane, const View& view) const;
  // Saves the lanes, and then removes the files of lost histories. Those stay if the main lane
  // cannot be saved, because the store may lose the recovery too.
  void ReplaceLost();

  // From now on lanes are saved, and the rows that Restore left out are verified: a stream with
  // damage among them is stopped.
  void Start(Journal& journal);

  // Of the other builds' snapshots, it keeps the newest of each series in `previous`. The rest go
  // once this build has one. All lose at once the states that can be purged and that this build
  // does not save, because it would not see those purges. Fails with kUnavailable.
  absl::Status KeepPrevious(const std::set<std::string>& previous);
  // Removes the main lane's files of lost histories that have the state of one of these streams.
  // Fails with kUnavailable.
  absl::Status RemoveLostWithStateOf(const std::vector<StreamId>& streams);

  // Leaves the main lane only snapshots from `tx` on, and saves one if it has none. Any thread may
  // call it after Start. Blocks. Fails with kUnavailable.
  absl::Status ReplaceBefore(Tx tx);
  // Works as ReplaceBefore, but removes the older snapshots even if it cannot save a new one. It
  // also removes the files of lost histories that end before `at`, so it is only for a process that
  // does not recover from them. Older snapshots of other builds keep only what is never purged.
  absl::Status RemoveBefore(Tx tx, Timestamp at = {INT64_MAX});

  const std::shared_ptr<const SnapshotDirectory>& directory() const { return shared_directory_; }

  // Whether the last attempt to save a lane has failed. Any thread may call it; it never blocks.
  bool is_failing() const { return failing_lanes_ > 0; }

 private:
  struct Lane {
    std::string name;
    std::string series;  // It is saved under this name.
    Follower* follower;
    Journal* journal;
    // The follower's history_changes() when its snapshots were last compared with the store.
    std::uint64_t history_changes = 0;
    Duration saved_at = SystemClock().SinceBoot();  // Or when it started.
    std::uint64_t saved_rows = 0;                   // Of the newest snapshot.
    std::string restored = {};                      // The name of the snapshot that the start used.
    Cursors unverified;  // What the snapshot said; empty: nothing was left out.
    std::unique_ptr<HistoryVerifier> verifier;
    bool is_verifying = false;
    VerifiedCursors noted = {};
    std::vector<std::string> outdated = {};  // The next save removes these files.
    bool is_failing = false;
  };

  Snapshots(SnapshotDirectory directory, const SnapshotOptions& options, bool is_loss_known);

  void KeepLostHistory(Lane& lane);
  // Returns the lane's files of lost histories by the time of their last write, oldest first. One
  // that cannot be read counts as older than any other.
  using DatedFiles = std::vector<std::pair<Timestamp, std::string>>;
  absl::StatusOr<DatedFiles> ListLostByTime(const std::string& lane) const;
  absl::Status RemoveLostBefore(Lane& lane, Timestamp at);
  bool LeftOutAny(const Lane& lane, const std::vector<StreamId>& streams) const;
  // Returns whether it has saved the lane.
  bool SaveIfGrown(Lane& lane, std::uint64_t rows);
  void RemoveOutdated(Lane& lane) const;
  // Leaves the snapshots of other builds before `tx` only the states of `streams`, or removes them.
  absl::Status TrimOtherSeries(const Lane& lane, Tx tx, const std::vector<StreamId>& streams) const;
  void Verify();
  void NoteProgress(Lane& lane) const;

  const std::shared_ptr<const SnapshotDirectory> shared_directory_;
  const SnapshotDirectory& directory_ = *shared_directory_;
  const SnapshotOptions options_;
  std::vector<Lane> lanes_;
  std::set<std::string> unreadable_;
  Mutex saving_;  // Whoever saves or renames snapshots holds it.
  std::atomic<std::ptrdiff_t> failing_lanes_ = 0;
  Deadline next_note_ = Deadline::After(options_.interval);
  std::unique_ptr<Ticker> saver_;
  std::unique_ptr<Ticker> verifier_;
  const bool is_loss_known_;  // The store reported a lost history when it was opened.
};

}  // namespace engine::inline libhalo
