// A StreamLoader builds the state of streams before they take news: from a snapshot, and from the
// journal with its checkpoints and its compacted history. A Follower then adopts the streams.

#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <vector>

#include "engine/state/followed_stream.h"
#include "engine/state/follower.h"

namespace engine::inline libhalo {

struct ReplayOptions {
  Deadline deadline;
  std::optional<Tx> through = {};
  // A whole replay of empty streams reads only the rows that these name, and those after them.
  Follower::CheckpointSource checkpoints = {};
  Follower::Observer observer = {};
  std::function<void(std::uint64_t rows)> progress = {};
  std::atomic<std::uint64_t>* expected_rows = nullptr;  // It is set before the first row.
  const std::atomic<bool>* cancelled = nullptr;
};

// One thread has it. Its calls block, and fail as those of Follower with the same names do.
class StreamLoader {
 public:
  explicit StreamLoader(std::vector<FollowedStream> streams);

  absl::Status Restore(const SnapshotHeader& header, const Follower::ReadState& read,
                       const std::function<absl::Status()>& finish);
  // After a failure the streams may end within a transaction, so they must not be published.
  absl::Status Replay(Journal& journal, const ReplayOptions& options);

  std::vector<FollowedStream> TakeStreams() &&;

 private:
  struct Loading {
    // Returns whether the checkpoint leaves this row out. A backend may send it all the same.
    bool Skips(const Record& record) const;
    void BeginCheckpoint(const StreamTail& tail);
    void DropCheckpoint();
    void Clear();

    FollowedStream stream;
    bool logs_stop;  // A stream that has a checkpoint logs nothing, whatever this says.
    std::optional<FloorProof> floor = {};
    std::optional<StreamCheckpoint> checkpoint = {};
    std::optional<StreamCursor> resumed = {};  // The projection went on from there.
    bool has_failed = false;                   // Its files have failed once in this replay.
  };

  Loading* Find(StreamId stream);
  absl::Status LoadSnapshot(const SnapshotHeader& header, const Follower::ReadState& read);
  void FetchCheckpoints(const Follower::CheckpointSource& source);
  absl::Status Resume(Journal& journal, const ReplayOptions& options);
  // These five fail with kAborted after they have cleared streams that must be scanned again.
  absl::Status Scan(Journal& journal, const ReplayOptions& options);
  absl::Status MeetFloors(std::span<const StreamTail> tails, const ReplayOptions& options);
  absl::Status EndCheckpoints();
  absl::Status FoldDeferred();
  absl::Status CheckResumed(Journal& journal, Deadline deadline);
  absl::Status LeaveFloors(bool to_the_end);

  std::vector<Loading> loading_;
};

}  // namespace engine::inline libhalo
