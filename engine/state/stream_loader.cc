#include "engine/state/stream_loader.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/backend/reader.h"
#include "engine/backend/stream_name.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {
namespace {

std::uint64_t CountRows(Position after, Position end, const Floor& floor) {
  return Raw(end) - Raw(std::min(end, std::max(after, floor.position))) +
         (after < floor.position ? floor.rows : 0);
}

absl::StatusOr<bool> IsInJournal(Journal& journal, const StreamCursor& cursor, Deadline deadline) {
  const absl::StatusOr<bool> has = HasCursor(journal, cursor, deadline);
  // The replay that follows passes a gap of compaction, and reports damage.
  const bool is_unknown = absl::IsOutOfRange(has.status()) || absl::IsDataLoss(has.status());
  RETURN_IF_ERROR(is_unknown ? absl::OkStatus() : has.status());
  return GUARD("disk.same-history", has.value_or(false));
}

// A scan ends a stream at the first row with a later `tx`, and checks neither that row nor that it
// is the next one.
absl::Status CheckRowAfterCut(Journal& journal, FollowedStream& followed, Deadline deadline) {
  const StreamCursor& cut = followed.cursor;
  const absl::Status next = ReadRowFrom(journal, cut.stream, Next(cut.position), deadline).status();
  if (absl::IsDataLoss(next)) {
    followed.Stop(next);
  }
  return absl::IsDataLoss(next) || IsHistoryChanged(next) ? absl::OkStatus() : next;
}

}  // namespace

StreamLoader::StreamLoader(std::vector<FollowedStream> streams) {
  for (FollowedStream& stream : streams) {
    const bool logs_stop = stream.logs_stop;
    loading_.push_back({std::move(stream), logs_stop});
  }
}

std::vector<FollowedStream> StreamLoader::TakeStreams() && {
  std::vector<FollowedStream> streams;
  streams.reserve(loading_.size());
  for (Loading& loading : loading_) {
    streams.push_back(std::move(loading.stream));
  }
  return streams;
}

StreamLoader::Loading* StreamLoader::Find(StreamId stream) {
  const auto found = std::ranges::find(
      loading_, stream, [](const Loading& loading) { return loading.stream.cursor.stream; });
  return found == loading_.end() ? nullptr : &*found;
}

void StreamLoader::Loading::Clear() {
  stream.Clear();
  floor.reset();
  resumed.reset();
}

absl::Status StreamLoader::Restore(const SnapshotHeader& header, const Follower::ReadState& read,
                                   const std::function<absl::Status()>& finish) {
  absl::Status loaded = LoadSnapshot(header, read);
  if (loaded.ok()) {
    loaded = finish();
  }
  if (!loaded.ok()) {
    std::ranges::for_each(loading_, &Loading::Clear);
  }
  return loaded;
}

absl::Status StreamLoader::LoadSnapshot(const SnapshotHeader& header,
                                        const Follower::ReadState& read) {
  const auto same_stream = [](const SavedStream& saved, const Loading& loading) {
    return saved.cursor.stream == loading.stream.cursor.stream;
  };
  // An older release knew fewer streams. The replay that follows reads the others from their start.
  if (header.streams.size() > loading_.size() ||
      !std::equal(header.streams.begin(), header.streams.end(), loading_.begin(), same_stream)) {
    return absl::FailedPreconditionError("the snapshot is of other streams");
  }
  for (std::size_t i = 0; i < header.streams.size(); ++i) {
    const SavedStream& saved = header.streams[i];
    FollowedStream& followed = loading_[i].stream;
    const std::uint32_t version = followed.image->SavedVersion(followed.projection->fold_version());
    if (!GUARD("snapshot.fold-version", saved.fold_version == version)) {
      return absl::FailedPreconditionError(
          absl::StrFormat("stream %d was saved by projection version %d; this program's is %d",
                          Raw(saved.cursor.stream), saved.fold_version, version));
    }
    RETURN_IF_ERROR(read(saved.cursor.stream, [&followed](std::string_view part) {
      return followed.projection->Load(part);
    }));
    if (saved.cursor.position != Position::kBeforeFirst) {
      RETURN_IF_ERROR(followed.projection->CheckLoaded());
    }
    const std::uint64_t digest = followed.projection->Publish()->StateDigest();
    if (!GUARD("snapshot.state-digest", saved.state_digest == digest)) {
      return absl::DataLossError(absl::StrFormat("stream %d was loaded to another state digest",
                                                 Raw(saved.cursor.stream)));
    }
    followed.cursor = saved.cursor;
    followed.tx = saved.tx;
    followed.at = saved.at;
    followed.has_skipped_rows = saved.cursor.position != Position::kBeforeFirst;
    followed.changed = true;
  }
  return absl::OkStatus();
}

absl::Status StreamLoader::Replay(Journal& journal, const ReplayOptions& options) {
  for (Loading& loading : loading_) {
    loading.stream.name = NameInCatalogue(journal.catalogue(), loading.stream.cursor.stream);
  }
  if (options.checkpoints && !options.through) {
    FetchCheckpoints(options.checkpoints);
  }
  const auto attempt = [&] {
    RETURN_IF_ERROR(Resume(journal, options));
    RETURN_IF_ERROR(Scan(journal, options));
    RETURN_IF_ERROR(FoldDeferred());
    RETURN_IF_ERROR(LeaveFloors(!options.through.has_value()));
    for (Loading& loading : loading_) {
      if (options.through && loading.stream.IsRead()) {
        RETURN_IF_ERROR(CheckRowAfterCut(journal, loading.stream, options.deadline));
      }
    }
    return CheckResumed(journal, options.deadline);
  };
  absl::Status status = attempt();
  while (absl::IsAborted(status)) {
    status = attempt();
  }
  // A later replay could not finish a proof that this one has begun.
  for (Loading& loading : loading_) {
    if (loading.checkpoint) {
      loading.DropCheckpoint();
      loading.stream.health = absl::OkStatus();
      loading.Clear();
    } else if (loading.floor && !loading.floor->complete()) {
      loading.Clear();
    }
  }
  return status;
}

absl::Status StreamLoader::Resume(Journal& journal, const ReplayOptions& options) {
  const Deadline deadline = options.deadline;
  for (Loading& loading : loading_) {
    FollowedStream& followed = loading.stream;
    if (followed.cursor.position != Position::kBeforeFirst || !followed.IsRead()) {
      continue;
    }
    absl::StatusOr<bool> is_usable = false;
    const absl::StatusOr<SavedStream> saved =
        followed.projection->Resume([&](const StreamCursor& cursor, const ProjectionImage* other) {
          if (GUARD("disk.not-after-damage", !followed.needs_all_rows)) {
            is_usable = IsInJournal(journal, cursor, deadline);
          }
          if (is_usable.value_or(false) && GUARD_AGAINST("disk.sampled", other != nullptr)) {
            is_usable = other->AgreesWith(journal, deadline);
          }
          return is_usable;
        });
    RETURN_IF_ERROR(is_usable.status());
    if (!saved.ok()) {
      followed.Stop(saved.status());
    } else if (saved->cursor.position == Position::kBeforeFirst) {
      followed.projection->AllowDeferring(options.cancelled);
    } else {
      followed.cursor = loading.resumed.emplace(saved->cursor);
      followed.tx = saved->tx;
      followed.at = saved->at;
      followed.has_skipped_rows = followed.changed = true;
      Log(Severity::kInfo, "resumed a table on disk",
          {{"stream", followed.name}, {"position", Raw(saved->cursor.position)}});
    }
  }
  return absl::OkStatus();
}

absl::Status StreamLoader::FoldDeferred() {
  bool is_repeated = false;
  for (Loading& loading : loading_) {
    const absl::Status folded = loading.stream.projection->FoldDeferred();
    if (GUARD("disk.deferred-again", folded.ok())) {
      continue;
    }
    loading.Clear();
    loading.stream.health = absl::OkStatus();
    RETURN_IF_ERROR(absl::IsCancelled(folded) ? folded : absl::OkStatus());
    Log(Severity::kWarning, "replaying a table again, in the order of its records",
        {{"stream", loading.stream.name}, {"why", MessageOf(folded)}});
    is_repeated = true;
  }
  return is_repeated ? absl::AbortedError("a stream is being replayed") : absl::OkStatus();
}

// A saved state may have turned out to be damaged, or the journal may have been replaced since.
absl::Status StreamLoader::CheckResumed(Journal& journal, Deadline deadline) {
  bool is_repeated = false;
  for (Loading& loading : loading_) {
    if (!loading.resumed) {
      continue;
    }
    ASSIGN_OR_RETURN(const bool is_in_journal, IsInJournal(journal, *loading.resumed, deadline));
    if (!is_in_journal ||
        (absl::IsUnavailable(loading.stream.health) && !std::exchange(loading.has_failed, true))) {
      loading.Clear();
      loading.stream.health = absl::OkStatus();
      is_repeated = true;
    }
  }
  return is_repeated ? absl::AbortedError("a stream is being replayed") : absl::OkStatus();
}

// The rows that checkpoints name and the later ones come from one scan, so they are of one history.
absl::Status StreamLoader::Scan(Journal& journal, const ReplayOptions& options) {
  std::uint64_t rows = 0;
  const auto take = [&](std::span<const Record> batch) {
    for (const Record& record : batch) {
      if (options.cancelled != nullptr && options.cancelled->load(std::memory_order_relaxed)) {
        return absl::CancelledError("the replay was cancelled");
      }
      Loading* const loading = Find(record.stream);
      if (loading != nullptr && !loading->Skips(record) &&
          loading->stream.Fold(record, loading->floor ? &*loading->floor : nullptr) &&
          options.observer) {
        options.observer(record);
      }
    }
    rows += batch.size();
    if (options.progress) {
      options.progress(rows);
    }
    return absl::OkStatus();
  };
  ScanOptions scan{.after = {}, .through = options.through};
  for (const Loading& loading : loading_) {
    if (loading.stream.IsRead()) {
      scan.after.push_back(loading.stream.cursor);
    }
  }
  scan.on_tails = [&](std::span<const StreamTail> tails) { return MeetFloors(tails, options); };
  scan.on_damage = [this](StreamId stream, const absl::Status& why) {
    if (FollowedStream& followed = Find(stream)->stream;
        GUARD_AGAINST("follower.unreadable", followed.IsRead())) {
      followed.Stop(why);
    }
  };
  scan.needed = [this](StreamId stream) {
    const std::optional<StreamCheckpoint>& checkpoint = Find(stream)->checkpoint;
    return checkpoint ? checkpoint->rows : std::span<const PositionRange>();
  };
  RETURN_IF_ERROR(journal.Scan(scan, take, options.deadline));
  return EndCheckpoints();
}

absl::Status StreamLoader::MeetFloors(std::span<const StreamTail> tails,
                                      const ReplayOptions& options) {
  bool forgotten = false;
  std::uint64_t rows = 0;
  for (Loading& loading : loading_) {
    const StreamCursor& cursor = loading.stream.cursor;
    const auto tail = std::ranges::find(tails, cursor.stream, &StreamTail::stream);
    loading.floor.reset();
    if (tail == tails.end()) {
      continue;
    }
    loading.BeginCheckpoint(*tail);
    rows += CountRows(cursor.position, tail->position,
                      loading.checkpoint ? loading.checkpoint->floor : tail->floor);
    if (loading.checkpoint || Next(cursor.position) >= tail->floor.position) {
      continue;
    }
    if (cursor.position == Position::kBeforeFirst) {
      loading.floor.emplace(tail->floor);
      continue;
    }
    Log(Severity::kWarning, "the store was compacted past this replica's position; replaying it",
        {{"stream", loading.stream.name},
         {"position", Raw(cursor.position)},
         {"floor", Raw(tail->floor.position)}});
    loading.Clear();
    forgotten = true;
  }
  if (options.expected_rows != nullptr) {
    *options.expected_rows = rows;
  }
  return forgotten ? absl::AbortedError("a stream is being replayed") : absl::OkStatus();
}

absl::Status StreamLoader::LeaveFloors(bool to_the_end) {
  for (Loading& loading : loading_) {
    FollowedStream& followed = loading.stream;
    const bool proved = !loading.floor.has_value() || loading.floor->complete();
    loading.floor.reset();
    if (proved && to_the_end && followed.health.ok() && !followed.is_partial) {
      if (const absl::Status whole = followed.projection->CheckReplayed(); !whole.ok()) {
        followed.Stop(whole);
      }
    }
    if (proved || !followed.health.ok()) {
      continue;
    }
    if (to_the_end) {
      followed.Stop(absl::DataLossError("the row at the floor is missing"));
    } else {
      loading.Clear();
      return absl::OutOfRangeError(
          absl::StrFormat("stream %d was compacted past that transaction: its state at that point "
                          "is no longer available",
                          Raw(followed.cursor.stream)));
    }
  }
  return absl::OkStatus();
}

// A wrong checkpoint makes the replay start over, which a state from a snapshot could not do.
void StreamLoader::FetchCheckpoints(const Follower::CheckpointSource& source) {
  std::vector<StreamId> streams;
  for (const Loading& loading : loading_) {
    if (loading.stream.cursor.position != Position::kBeforeFirst || !loading.stream.health.ok()) {
      return;
    }
    streams.push_back(loading.stream.cursor.stream);
  }
  for (StreamCheckpoint& checkpoint : source(streams)) {
    if (Loading* const loading = Find(checkpoint.stream)) {
      loading->checkpoint = std::move(checkpoint);
      loading->stream.logs_stop = false;
    }
  }
}

void StreamLoader::Loading::BeginCheckpoint(const StreamTail& tail) {
  if (!checkpoint) {
    return;
  }
  const Floor end = checkpoint->floor;
  if (end.position < tail.floor.position || end.position > tail.position) {
    Log(Severity::kInfo, "ignored a checkpoint",
        {{"stream", stream.name},
         {"why", end.position > tail.position ? "the stream ends before it"
                                              : "compaction has passed it"}});
    return DropCheckpoint();
  }
  if (checkpoint->is_partial) {
    stream.backfill = stream.projection->BeginPartial();
    if (stream.backfill == nullptr) {
      return DropCheckpoint();
    }
    stream.is_partial = true;
  }
  stream.has_skipped_rows = true;
  floor.emplace(end);
}

void StreamLoader::Loading::DropCheckpoint() {
  checkpoint.reset();
  stream.logs_stop = logs_stop;
}

bool StreamLoader::Loading::Skips(const Record& record) const {
  if (!checkpoint) {
    return false;
  }
  const std::vector<PositionRange>& rows = checkpoint->rows;
  const auto range = std::ranges::lower_bound(rows, record.position, {}, &PositionRange::last);
  return range != rows.end() && record.position < range->first;
}

absl::Status StreamLoader::EndCheckpoints() {
  bool are_proved = true;
  for (Loading& loading : loading_) {
    if (!loading.checkpoint ||
        GUARD("checkpoint.proved",
              loading.stream.health.ok() && loading.floor && loading.floor->complete())) {
      continue;
    }
    Log(Severity::kWarning, "refused a checkpoint",
        {{"stream", loading.stream.name},
         {"why", "the rows after position " + std::to_string(Raw(loading.stream.cursor.position)) +
                     " do not match it"}});
    loading.DropCheckpoint();
    are_proved = false;
  }
  for (Loading& loading : loading_) {
    if (!are_proved) {
      loading.Clear();
      loading.stream.health = absl::OkStatus();
    } else if (const std::optional<StreamCheckpoint>& used = loading.checkpoint) {
      Log(Severity::kInfo, used->is_partial ? "read the newest rows" : "loaded a checkpoint",
          {{"stream", loading.stream.name},
           {"position", Raw(used->floor.position)},
           {"rows_left_out", Raw(used->floor.position) - used->floor.rows}});
      loading.DropCheckpoint();
    }
  }
  return are_proved ? absl::OkStatus() : absl::AbortedError("a checkpoint was refused");
}

}  // namespace engine::inline libhalo
