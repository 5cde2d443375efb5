// A follower hands streams to a StreamLoader, and adopts what that returns. At its start it blocks
// until then. Refold and Backfill load beside the door, so the other streams go on.

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/state/follower.h"
#include "engine/state/history.h"
#include "engine/state/stream_loader.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kRebuildLogInterval = std::chrono::seconds(2);

// Brings `whole` to the cursor of `partial`, and fails with kDataLoss unless they agree there.
absl::Status CompleteBackfill(FollowedStream& whole, const FollowedStream& partial,
                              const std::vector<Record>& folded_meanwhile) {
  for (const Record& record : folded_meanwhile) {
    whole.Fold(record);
  }
  whole.health.Update(whole.projection->CheckReplayed());
  if (GUARD("backfill.verified", whole.health.ok() && whole.cursor == partial.cursor &&
                                     whole.projection->Publish()->StateDigest() ==
                                         partial.projection->Publish()->StateDigest())) {
    return absl::OkStatus();
  }
  return whole.health.ok() ? absl::DataLossError("the older rows do not lead to the newest ones")
                           : absl::DataLossError(MessageOf(whole.health));
}

}  // namespace

absl::Status Follower::Restore(const SnapshotHeader& header, const ReadState& read,
                               const std::function<absl::Status()>& finish) {
  const MutexLock lock(door_);
  StreamLoader loader(std::move(streams_));
  absl::Status status = loader.Restore(header, read, finish);
  streams_ = std::move(loader).TakeStreams();
  if (status.ok()) {
    Publish();
  }
  return status;
}

absl::Status Follower::DropStatesThatDiffer(Journal& journal, Deadline deadline) {
  const MutexLock lock(door_);
  for (FollowedStream& followed : streams_) {
    ASSIGN_OR_RETURN(const bool agrees, followed.image->AgreesWith(journal, deadline));
    if (!GUARD("snapshot.sampled", agrees)) {
      followed.Clear();
    }
  }
  Publish();
  return absl::OkStatus();
}

absl::Status Follower::Replay(Journal& journal, std::optional<Tx> through, Deadline deadline,
                              const std::function<void(std::uint64_t rows)>& progress) {
  publisher_.SetCatalogue(journal.catalogue());
  const MutexLock lock(door_);
  StreamLoader loader(std::move(streams_));
  absl::Status status = loader.Replay(
      journal, {deadline, through, checkpoint_source_, observer_, progress, &rows_to_replay_});
  streams_ = std::move(loader).TakeStreams();
  if (status.ok()) {
    Publish();
  }
  return status;
}

absl::Status Follower::Refold(Journal& journal, Deadline deadline,
                              const std::atomic<bool>* cancelled) {
  std::vector<std::unique_ptr<Projection>> forgotten;
  std::vector<bool> needs_all_rows;
  ReplayOptions options{.deadline = deadline, .cancelled = cancelled};
  std::uint64_t rebuilds = 0;
  {
    const MutexLock lock(door_);
    for (FollowedStream& followed : streams_) {
      if (followed.rebuilding == Rebuilding::kForgotten) {
        forgotten.push_back(std::move(followed.projection));
        needs_all_rows.push_back(followed.needs_all_rows);
      }
    }
    if (GUARD("checkpoint.not-after-damage",
              std::ranges::none_of(streams_, &FollowedStream::needs_all_rows))) {
      options.checkpoints = checkpoint_source_;
    }
    rebuilds = rebuilds_;
  }
  if (forgotten.empty()) {
    return absl::OkStatus();
  }
  std::vector<FollowedStream> empty = FollowedStream::Of(std::move(forgotten));
  for (std::size_t i = 0; i < empty.size(); ++i) {
    empty[i].needs_all_rows = needs_all_rows[i];
  }
  options.progress = [next = Deadline::After(kRebuildLogInterval)](std::uint64_t rows) mutable {
    if (next.HasPassed()) {
      next = Deadline::After(kRebuildLogInterval);
      Log(Severity::kInfo, "replaying for a rebuild", {{"rows", rows}});
    }
  };
  StreamLoader loader(std::move(empty));
  absl::Status status = loader.Replay(journal, options);
  std::vector<FollowedStream> loaded = std::move(loader).TakeStreams();
  if (status.ok()) {
    for (FollowedStream& stream : loaded) {
      stream.projection->Publish();  // This builds the indexes, which takes too long for the door.
    }
  }
  const MutexLock lock(door_);
  if (status.ok() && !GUARD("follower.refold-whole", rebuilds == rebuilds_)) {
    status = absl::AbortedError("another stream has to be rebuilt too");
  }
  AdoptRefolded(std::move(loaded), status.ok());
  return status;
}

void Follower::AdoptRefolded(std::vector<FollowedStream> loaded, bool is_whole) {
  for (FollowedStream& theirs : loaded) {
    FollowedStream& ours = *FindFollowed(streams_, theirs.cursor.stream);
    if (!is_whole) {
      theirs.projection->Reset();
      ours.projection = std::move(theirs.projection);
      continue;
    }
    if (theirs.health.ok()) {
      theirs.health = ours.health;
      theirs.rebuilding = Rebuilding::kRefolded;
    }
    theirs.needs_all_rows = false;
    ours = std::move(theirs);
  }
  if (is_whole) {
    judges_origin_ = true;
    origin_.reset();
    Publish();
  }
}

absl::Status Follower::Backfill(Journal& journal, Deadline deadline,
                                const std::atomic<bool>* cancelled) {
  const Duration start = SystemClock().SinceBoot();
  std::atomic<bool> is_needless = false;
  ReplayOptions options{.deadline = deadline, .cancelled = &is_needless};
  std::vector<std::unique_ptr<Projection>> empty;
  const std::uint64_t changes = history_changes();
  {
    const MutexLock lock(door_);
    const auto partial = std::ranges::find(streams_, true, &FollowedStream::is_partial);
    if (partial == streams_.end()) {
      return absl::OkStatus();
    }
    empty.push_back(std::move(partial->backfill));
    options.through = partial->tx;
    partial->during_backfill.emplace();
  }
  std::vector<FollowedStream> whole = FollowedStream::Of(std::move(empty));
  whole.front().logs_stop = false;  // The rebuild that follows reports the damage.
  const StreamId stream = whole.front().cursor.stream;
  const auto is_wanted = [&] {
    return view()->Find(stream)->is_partial && history_changes() == changes;
  };
  options.progress = [&](std::uint64_t /*rows*/) {
    is_needless = (cancelled != nullptr && *cancelled) || !is_wanted();
  };
  StreamLoader loader(std::move(whole));
  absl::Status status = loader.Replay(journal, options);
  whole = std::move(loader).TakeStreams();
  if (!AdoptBackfill(whole.front(), status)) {
    return absl::OkStatus();
  }
  if (status.ok()) {
    Log(Severity::kInfo, "read the older rows",
        {{"stream", StreamName(stream)},
         {"seconds", std::chrono::duration<double>(SystemClock().SinceBoot() - start).count()}});
  }
  if (!absl::IsDataLoss(status) && !absl::IsOutOfRange(status)) {
    return status;
  }
  // A restore looks like damage here, but its state must be kept for the recovery.
  RETURN_IF_ERROR(ConfirmHistory(journal, *this, deadline));
  if (is_wanted()) {
    Rebuild({&stream, 1}, WithReason(Reason::kAuditUnavailable, status));
  }
  return absl::OkStatus();
}

bool Follower::AdoptBackfill(FollowedStream& whole, absl::Status& status) {
  const MutexLock lock(door_);
  FollowedStream& partial = *FindFollowed(streams_, whole.cursor.stream);
  const auto folded_meanwhile = std::exchange(partial.during_backfill, std::nullopt);
  if (!GUARD("backfill.same-state", folded_meanwhile.has_value())) {
    return false;
  }
  if (status.ok()) {
    status = CompleteBackfill(whole, partial, folded_meanwhile.value_or(std::vector<Record>()));
  }
  if (!status.ok()) {
    partial.backfill = std::move(whole.projection);
    partial.backfill->Reset();
    return true;
  }
  partial.projection = std::move(whole.projection);
  partial.is_partial = false;
  partial.has_skipped_rows = false;
  partial.changed = true;
  Publish();
  return true;
}

absl::StatusOr<ViewPtr> Follower::AwaitBackfill(Deadline deadline) const {
  return publisher_.AwaitBackfill(deadline);
}

}  // namespace engine::inline libhalo
