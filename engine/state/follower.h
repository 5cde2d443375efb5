// Follower owns the cursors and is the only door through which records enter projections.
//
// Whoever has news (a flight, a writer that read under the lock, a writer whose rows just
// committed, the replay at start) delivers it here; the follower checks every row, folds what is
// new, and publishes one immutable view. Two ways can bring the same rows, in any order: rows at
// or below a cursor are dropped, after their digest was compared where it is known.
//
// A server runs two followers: one over all streams but the audit, which requests wait for, and
// one over the audit alone.
//
// When the history in the store turns out to be another one, streams start over:
//
//   live -- Rebuild --> forgotten -- Refold --> refolded -- Deliver of one whole cut --> live
//
// From Rebuild on the view marks them not healthy, so nothing of them is served; they are shown
// again all at once, at one cut with every other stream. No view ever mixes two histories.

#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "engine/backend/floor_proof.h"
#include "engine/backend/journal.h"
#include "engine/base/mutex.h"
#include "engine/state/projection.h"
#include "engine/state/snapshot_header.h"
#include "engine/state/view.h"
#include "engine/state/view_publisher.h"

namespace engine::inline libhalo {

struct FollowedStream;

// Thread-safe. Deliver holds a lock while records are folded, never across a call of the store;
// view() and cursors() wait for no one. Replay, Refold, Backfill and FoldBacklog block on the
// store, and news waits for Replay and Restore.
class Follower {
 public:
  // Called with every row as it is folded, in the order of its stream, under the door's lock.
  using Observer = std::function<void(const Record&)>;
  // Called with every view that is published, after the rows that it is newer by, under the door's
  // lock; view() shows it already. Where a stream starts over, the view is all there is: its rows
  // are folded elsewhere.
  using ViewObserver = ViewPublisher::Observer;

  // Follows the streams of `projections`, each of which is in the catalogue once.
  explicit Follower(std::vector<std::unique_ptr<Projection>> projections);
  ~Follower();

  // Reads everything from the journal, from the cursors on, and publishes once at the end.
  // `progress` is called now and then with the number of rows so far. Blocks until done.
  //
  // What compaction left is proved by the floor (engine/floor_proof.h). A stream that stands below
  // its floor is forgotten and read from its start.
  //
  // Fails as Journal::Scan does when the store cannot be read, and with kOutOfRange when `through`
  // lies below a floor: what was true then cannot be told any more. A damaged stream is no failure:
  // it is stopped (see Deliver) and the others go on.
  absl::Status Replay(Journal& journal, std::optional<Tx> through, Deadline deadline,
                      const std::function<void(std::uint64_t rows)>& progress = {});

  // About how many rows the Replay that is under way reads in all. Never blocks.
  std::uint64_t rows_to_replay() const { return rows_to_replay_; }

  // From now on a whole Replay of an empty follower reads only the rows that checkpoints name, and
  // those after them. So does Refold, except after Rebuild. A checkpoint that the rows do not prove
  // is logged and ignored. `source` may block. Call this before any other thread uses the object.
  using CheckpointSource = std::function<std::vector<StreamCheckpoint>(std::span<const StreamId>)>;
  void UseCheckpoints(CheckpointSource source) { checkpoint_source_ = std::move(source); }

  // Folds a partial stream from its start, beside the door, and then replaces its image. If the old
  // rows do not lead to the known ones, the stream is rebuilt. Blocks, and fails as Refold does.
  // One call at a time; Refold may run beside it.
  absl::Status Backfill(Journal& journal, Deadline deadline,
                        const std::atomic<bool>* cancelled = nullptr);
  // Returns the first view without a partial stream. Blocks; fails with BackfillError().
  absl::StatusOr<ViewPtr> AwaitBackfill(Deadline deadline) const;

  // Takes over what a snapshot says instead of folding the rows up to it, and publishes that.
  // `read` hands over the saved parts of one stream; `finish` says, after the last one, whether
  // the snapshot was whole. All or nothing. REQUIRES: nothing was folded yet.
  //
  // Fails with kFailedPrecondition when it is of other streams or fold versions, with kDataLoss
  // when what was loaded has another state digest, and as `read` and `finish` do.
  using ReadState = std::function<absl::Status(StreamId stream, const StatePartSink& sink)>;
  absl::Status Restore(const SnapshotHeader& header, const ReadState& read,
                       const std::function<absl::Status()>& finish);

  // Call it after a Restore from the snapshot of another build. It empties each stream whose state
  // does not agree with the journal. Blocks, and fails as ProjectionImage::AgreesWith does.
  absl::Status DropStatesThatDiffer(Journal& journal, Deadline deadline);

  // The door. Checks each row that is new (dense position, checksum, digest over the one before,
  // `tx` and `at` never falling), folds it, and publishes a view if anything changed.
  //
  // A row that fails a check or cannot be folded stops its stream for good: the view keeps the
  // last good image, marked with kDataLoss and the position, and later news of that stream is
  // ignored. News that begins after a cursor (a hole) is ignored for that stream: the next
  // catch-up fills it. A stream that was compacted past its cursor is rebuilt.
  //
  // False, and nothing is done, when the news is of a life of the store that is not believed:
  // confirm the history (engine/history.h) and ask again.
  bool Deliver(const News& news);
  // The same for an event loop: never blocks and folds nothing. True: the news had nothing that the
  // view does not show, and is believed. False, and nothing is done: call Deliver.
  bool Confirm(const News& news);
  // As Confirm, but it also folds up to 128 short rows, which saves two changes of thread.
  bool DeliverIfQuick(const News& news);

  // Folds what Journal::ReadBacklog hands over while the rest arrives, and returns the number of
  // rows. It stops at news that Deliver would not believe. Blocks on the store, and fails as
  // ReadBacklog does; the rows that were folded by then are published.
  absl::StatusOr<std::uint64_t> FoldBacklog(Journal& journal, Deadline deadline);

  // Believes `origin` from now on: `compared` are cursors whose rows were found in its history
  // with their digests, `differing` the streams among them where it was another one; those are
  // rebuilt. False, and nothing is done, when the cursors have moved since: compare again.
  // Called by ConfirmHistory (engine/history.h).
  bool Adopt(const Origin& origin, const Cursors& compared, std::span<const StreamId> differing);
  // Believes no life until one is adopted. Before the first call every news is believed: tools
  // have but one life to read.
  void Doubt();

  // Forgets what these streams were folded to, at once, and marks them with kUnavailable and
  // `why`. Streams that are not followed are left out. Whoever runs the follower calls Refold
  // then (engine/rebuilder.h). With kOnlyMemory, that may use checkpoints and saved states.
  enum class Distrusts { kSkippedRows, kOnlyMemory };
  void Rebuild(std::span<const StreamId> streams, const absl::Status& why,
               Distrusts distrusts = Distrusts::kSkippedRows);
  // As Rebuild, for streams whose history in the store is another one.
  void RebuildDiverged(std::span<const StreamId> streams);
  // Called after every Rebuild, and every Adopt that rebuilds, without a lock.
  void SetOnRebuild(std::function<void()> on_rebuild);

  // Reads the streams that were forgotten from their start, beside the door. Then no life of the
  // store is believed until one is adopted anew: it may have changed while they were read. Ok and
  // without effect when there is none.
  //
  // Fails as Journal::Scan does, with kAborted when more was forgotten meanwhile (call again), and
  // with kCancelled soon after `cancelled` became true. One call at a time.
  absl::Status Refold(Journal& journal, Deadline deadline,
                      const std::atomic<bool>* cancelled = nullptr);

  // From now on `keep` gets the last view before Adopt or RebuildDiverged forgets streams. It is
  // called under the door's lock, and must neither block nor call this object.
  //
  // If `withheld` names streams, each such view also counts as one call of Withhold, so no view
  // shows them without what was lost. A view with a refusal does not count.
  using Keeper = std::function<void(ViewPtr dropped)>;
  void KeepLostHistory(Keeper keep, std::vector<StreamId> withheld);
  // Until each Withhold has had its Release, views mark those streams with RecoveringError(), and
  // the committer takes only proposals that outlive the audit. The streams are still folded.
  void Withhold();
  void Release();
  // From now on `check` gives each view its refusal, with which all its streams are withheld. It is
  // called like a Keeper. Call CheckStoreAgain when its result may have changed.
  using StoreCheck = ViewPublisher::StoreCheck;
  void SetStoreCheck(StoreCheck check);
  void CheckStoreAgain();

  // How often one of its streams was found with another history. Whoever reports that counts it.
  std::uint64_t history_changes() const { return history_changes_; }
  void CountHistoryChange() { ++history_changes_; }

  ViewPtr view() const;
  // The same, except that streams which are withheld can be read.
  ViewPtr ViewForWriters() const;
  Cursors cursors() const { return view()->cursors(); }
  // Returns a stream's name for the log; before the first Replay, its number.
  std::string StreamName(StreamId stream) const;

  // Neither may block, nor call this object but for view() and cursors(). Empty by default.
  void SetObserver(Observer observer, ViewObserver view_observer = {});

 private:
  // Takes the streams that Refold has loaded. Unless `is_whole`, it takes only their projections.
  void AdoptRefolded(std::vector<FollowedStream> loaded, bool is_whole)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(door_);
  // Puts `whole` in the place of its partial stream, unless `status` is or becomes an error.
  // Returns false if that stream was forgotten meanwhile.
  bool AdoptBackfill(FollowedStream& whole, absl::Status& status);
  enum class Publishes { kNow, kLater };
  bool Deliver(const News& news, Publishes publishes);
  bool TakeIfFree(const News& news);
  bool Take(const News& news, Publishes publishes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(door_);
  std::vector<StreamId> BelowFloor(const News& news) ABSL_EXCLUSIVE_LOCKS_REQUIRED(door_);
  bool ShowRefolded(const News& news) ABSL_EXCLUSIVE_LOCKS_REQUIRED(door_);
  void Forget(std::span<const StreamId> streams, const absl::Status& why)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(door_);
  void ForgetDiverged(std::span<const StreamId> streams) ABSL_EXCLUSIVE_LOCKS_REQUIRED(door_);
  void Publish() ABSL_EXCLUSIVE_LOCKS_REQUIRED(door_);

  std::atomic<std::uint64_t> history_changes_ = 0;
  std::atomic<std::uint64_t> rows_to_replay_ = 0;
  CheckpointSource checkpoint_source_;
  mutable Mutex door_;
  std::vector<FollowedStream> streams_ ABSL_GUARDED_BY(door_);
  Observer observer_ ABSL_GUARDED_BY(door_);
  bool judges_origin_ ABSL_GUARDED_BY(door_) = false;
  std::optional<Origin> origin_ ABSL_GUARDED_BY(door_);  // The life that is believed.
  std::uint64_t rebuilds_ ABSL_GUARDED_BY(door_) = 0;
  std::function<void()> on_rebuild_ ABSL_GUARDED_BY(door_);
  Keeper keep_ ABSL_GUARDED_BY(door_);
  ViewPublisher publisher_;  // Its header says which of its functions need `door_`.
};

}  // namespace engine::inline libhalo
