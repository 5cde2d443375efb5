// A job's checkpoint says that all events up to it are settled. Marks are the exceptions to that.
// They are rows of CheckpointTable(), so they commit and are restored with the checkpoint:
//
//   ~JOB/STREAM:parked:KEY:TX:POSITION  The event is parked. The row has the checkpoint before it.
//   ~JOB/STREAM:sent:POSITION           The event is settled, although an earlier one is not.
//   ~JOB/STREAM:retry                   The job goes through its parked events, and has come so
//   far.
//
// KEY is the Checksum64 of the event's key. All numbers have 16 hexadecimal digits.

#pragma once

#include <span>

#include "engine/store/jobs/stored_checkpoint.h"

namespace engine::inline libhalo {

// Marks sort after all other rows of the table.
inline bool IsEventMark(std::string_view key) {
  return key.starts_with('~');
}
// Returns how many events are parked behind the checkpoint with that key.
std::uint64_t CountParked(const View& view, const std::string& checkpoint);

// A job's place in its streams, or in its parked events while it tries those again.
struct JobCursor {
  friend bool operator==(const JobCursor&, const JobCursor&) = default;

  MergedCheckpoint after;
  bool is_retry = false;
  // A retry has the job's checkpoint here, so that a reset or a renaming stops its leader too.
  MergedCheckpoint base = {};
};

enum class Fate {
  kOpen,     // The job's function has yet to handle the event.
  kHandled,  // It has done so.
  kFailed,   // The event is parked, because the function has failed it.
  kBehind,   // It is parked, because an earlier event of its key is.
  kNoted,    // The store knows already what has become of it.
};

struct Settlement {
  const Record* event;
  Checkpoint before;  // It lies just before the event, unless the cursor is that of a retry.
  Fate fate;
  absl::Status why = {};  // Only a failed event has this.
};

struct ParkedRow {
  // This is the order of a MergedSubscription.
  auto order() const { return std::tuple(tx, stream, before.position()); }

  Tx tx;
  StreamId stream;
  Checkpoint before;
};

// Immutable; never blocks.
class EventMarks {
 public:
  // Settling an event adds at most this much to a transaction.
  static constexpr std::size_t kBytesOfEvent = 3 * RowCost(192, 64);
  // No write settles, moves or removes more marks than this.
  static constexpr std::size_t kEventsOfWrite = 1000;

  explicit EventMarks(StoredCheckpoint stored) : stored_(std::move(stored)) {}

  std::uint64_t Count(const Reader& state) const { return CountOfKind(state, {}); }
  JobCursor CursorIn(const Reader& state) const;
  bool IsAt(const Reader& state, const JobCursor& cursor) const;
  // Returns kOpen, kBehind or kNoted for an event that follows the cursor.
  Fate FateOf(const Reader& state, const JobCursor& cursor, const Record& event) const;
  // Notes the events, and moves the cursor past the first `passed` of them. Newly parked ones also
  // go into `log`.
  absl::Status Settle(ViewReader& state, JobCursor cursor, std::span<const Settlement> events,
                      std::size_t passed, const std::optional<EventLog>& log) const;

  // Returns the parked events that the job has come to, in their order.
  std::vector<ParkedRow> Parked(const Reader& state) const;
  // Returns the key of that event's mark, or an empty text unless it is parked.
  std::string FindParked(const Reader& state, const Stream& stream, Position event) const;
  std::uint64_t CountParked(const Reader& state) const;

  Changes BeginRetry() const;
  Changes EndRetry() const;
  // After these, the job handles every event that follows its checkpoint.
  Changes ForgetSent(const Reader& state) const;

 private:
  std::string PrefixOf(const Stream& stream, std::string_view kind = {}) const;
  std::uint64_t CountOfKind(const Reader& state, std::string_view kind) const;
  std::string KeyOfParked(const Record& event) const;
  std::string KeyOfSent(const Stream& stream, Position event) const;
  bool IsSent(const Reader& state, const Stream& stream, Position event) const;
  bool HasParkedBefore(const Reader& state, const JobCursor& cursor, const std::string& key) const;
  void Park(const Reader& state, const Settlement& settled, const std::optional<EventLog>& log,
            Changes& changes) const;
  void RemoveSent(const Reader& state, const Stream& stream, Position last, Changes& changes) const;

  const StoredCheckpoint stored_;
};

// Returns the names of the jobs that have marks in the stream.
std::vector<std::string> JobsWithMarks(const Reader& state, const Stream& stream);
// Adds the changes that move some marks from one checkpoint's key to another, or that remove them
// if that is empty. Call it again until it adds none.
void MoveSomeMarks(const Reader& state, const std::string& from, const std::string& to,
                   Changes& changes);

}  // namespace engine::inline libhalo
