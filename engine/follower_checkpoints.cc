// How a follower's replay skips rows by checkpoints, and how it folds those of a partial stream
// afterwards. The named rows and the later ones come from one scan, so they are of one history.

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/follower.h"
#include "engine/history.h"

namespace engine {

// A wrong checkpoint makes the replay start over, which a state from a snapshot could not do.
void Follower::FetchCheckpoints() {
  std::vector<StreamId> streams;
  {
    const MutexLock lock(door_);
    for (const Followed& followed : streams_) {
      if (followed.cursor.position != Position::kBeforeFirst || !followed.health.ok()) {
        return;
      }
      streams.push_back(followed.cursor.stream);
    }
  }
  std::vector<StreamCheckpoint> checkpoints = checkpoint_source_(streams);
  const MutexLock lock(door_);
  for (StreamCheckpoint& checkpoint : checkpoints) {
    if (Followed* const followed = Find(checkpoint.stream)) {
      followed->checkpoint = std::move(checkpoint);
    }
  }
}

void Follower::BeginCheckpoint(Followed& followed, const StreamTail& tail) const {
  if (!followed.checkpoint) {
    return;
  }
  const Floor floor = followed.checkpoint->floor;
  if (floor.position < tail.floor.position || floor.position > tail.position) {
    Log(Severity::kInfo, "ignored a checkpoint",
        {{"stream", StreamName(tail.stream)},
         {"why", floor.position > tail.position ? "the stream ends before it"
                                                : "compaction has passed it"}});
    followed.checkpoint.reset();
    return;
  }
  if (followed.checkpoint->is_partial) {
    followed.backfill = followed.projection->BeginPartial();
    if (followed.backfill == nullptr) {
      followed.checkpoint.reset();
      return;
    }
    followed.is_partial = true;
  }
  followed.has_skipped_rows = true;
  followed.floor.emplace(floor);
}

// A backend may send rows that were not asked for.
bool Follower::IsSkipped(const Record& record, const Followed& followed) {
  if (!followed.checkpoint) {
    return false;
  }
  const std::vector<PositionRange>& rows = followed.checkpoint->rows;
  const auto range = std::ranges::lower_bound(rows, record.position, {}, &PositionRange::last);
  return range != rows.end() && record.position < range->first;
}

absl::Status Follower::EndCheckpoints() {
  bool are_proved = true;
  for (Followed& followed : streams_) {
    if (!followed.checkpoint || GUARD("checkpoint.proved", followed.health.ok() && followed.floor &&
                                                               followed.floor->complete())) {
      continue;
    }
    Log(Severity::kWarning, "refused a checkpoint",
        {{"stream", StreamName(followed.cursor.stream)},
         {"why", "the rows after position " + std::to_string(Raw(followed.cursor.position)) +
                     " do not match it"}});
    followed.checkpoint.reset();
    are_proved = false;
  }
  for (Followed& followed : streams_) {
    if (!are_proved) {
      Clear(followed);
      followed.health = absl::OkStatus();
    } else if (const auto used = std::exchange(followed.checkpoint, std::nullopt)) {
      Log(Severity::kInfo, used->is_partial ? "read the newest rows" : "loaded a checkpoint",
          {{"stream", StreamName(used->stream)},
           {"position", Raw(used->floor.position)},
           {"rows_left_out", Raw(used->floor.position) - used->floor.rows}});
    }
  }
  return are_proved ? absl::OkStatus() : absl::AbortedError("a checkpoint was refused");
}

absl::Status Follower::Backfill(Journal& journal, Deadline deadline,
                                const std::atomic<bool>* cancelled) {
  const Duration start = SystemClock().SinceBoot();
  std::vector<std::unique_ptr<Projection>> whole;
  Tx through = Tx::kBeforeFirst;
  const std::uint64_t changes = history_changes();
  {
    const MutexLock lock(door_);
    const auto partial = std::ranges::find(streams_, true, &Followed::is_partial);
    if (partial == streams_.end()) {
      return absl::OkStatus();
    }
    whole.push_back(std::move(partial->backfill));
    through = partial->tx;
    partial->during_backfill.emplace();
  }
  const StreamId stream = whole.front()->stream();
  const auto is_wanted = [&] {
    return view()->Find(stream)->is_partial && history_changes() == changes;
  };
  Follower aside(std::move(whole));
  std::atomic<bool> is_needless = false;
  aside.cancelled_ = &is_needless;
  aside.logs_stops_ = false;
  absl::Status status = aside.Replay(journal, through, deadline, [&](std::uint64_t /*rows*/) {
    is_needless = (cancelled != nullptr && *cancelled) || !is_wanted();
  });
  {
    const MutexLock lock(door_);
    const MutexLock aside_lock(aside.door_);
    Followed& ours = *Find(stream);
    if (!GUARD("backfill.same-state", ours.during_backfill.has_value())) {
      return absl::OkStatus();  // It was forgotten meanwhile.
    }
    status = status.ok() ? EndBackfill(ours, aside) : status;
    ours.during_backfill.reset();
    if (!status.ok()) {
      ours.backfill = std::move(aside.streams_.front().projection);
      ours.backfill->Reset();
    }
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
  if (!GUARD("backfill.restore-is-no-damage", false)) {
    RETURN_IF_ERROR(ConfirmHistory(journal, *this, deadline));
  }
  if (is_wanted()) {
    Rebuild({&stream, 1}, WithReason(Reason::kAuditUnavailable, status));
  }
  return absl::OkStatus();
}

absl::Status Follower::EndBackfill(Followed& followed, Follower& aside) {
  Followed& whole = aside.streams_.front();
  for (const Record& record : std::move(followed.during_backfill).value_or(std::vector<Record>())) {
    aside.Fold(record, whole);
  }
  whole.health.Update(whole.projection->CheckReplayed());
  if (!GUARD("backfill.verified", whole.health.ok() && whole.cursor == followed.cursor &&
                                      whole.projection->Publish()->StateDigest() ==
                                          followed.projection->Publish()->StateDigest())) {
    return whole.health.ok() ? absl::DataLossError("the older rows do not lead to the newest ones")
                             : absl::DataLossError(MessageOf(whole.health));
  }
  followed.projection = std::move(whole.projection);
  followed.is_partial = false;
  followed.has_skipped_rows = false;
  followed.changed = true;
  Publish();
  return absl::OkStatus();
}

absl::StatusOr<ViewPtr> Follower::AwaitBackfill(Deadline deadline) const {
  const MutexLock lock(published_mutex_);
  while (std::ranges::any_of(published_->streams, &StreamView::is_partial)) {
    if (deadline.HasPassed()) {
      return BackfillError();
    }
    backfill_ended_.WaitUntil(published_mutex_, deadline);
  }
  return published_;
}

}  // namespace engine
