// SendWindow has the events between an outbox's cursor and the newest one that it has read. It
// decides which of them may be sent: the first open event of each key, the oldest first.
//
// An event keeps one of the outbox's lanes from its first try until it is settled, also during its
// pauses. So a receiver that is down gets no more calls than as many single outboxes would make.

#pragma once

#include <deque>
#include <map>
#include <set>

#include "engine/store/jobs/event_marks.h"
#include "engine/store/jobs/job_pace.h"

namespace engine::inline libhalo {

// One thread at a time; never blocks. Events have numbers, which rise by one.
class SendWindow {
 public:
  explicit SendWindow(const JobOptions& options) : options_(options) {}

  // Empties the window. If it begins at the same cursor again, its events keep their failures.
  // REQUIRES: no event is being sent.
  void Restart(const JobCursor& cursor, bool is_same_history);
  const JobCursor& cursor() const { return cursor_; }
  const JobCursor& end() const { return end_; }
  bool is_empty() const { return slots_.empty(); }
  bool has_room() const;
  void Add(const Record& event, Fate fate);

  // Returns an event to send now, if there is one. Pass the result of that to Finish.
  std::optional<std::uint64_t> Start();
  // It stays valid until it has been committed.
  const Record& EventOf(std::uint64_t number) const { return slots_[number - first_].event; }
  // It parks the event at its `failures_to_park`th failure, unless that is 0.
  void Finish(std::uint64_t number, const absl::Status& result, int failures_to_park);
  // Returns when Start has an event again, if none is being sent and none is added.
  Deadline next_start() const;

  std::size_t uncommitted() const { return uncommitted_; }
  // Returns what the next write should commit, and sets how many events the cursor then passes.
  std::vector<Settlement> NextCommit(std::size_t& passed) const;
  // REQUIRES: nothing has changed since NextCommit.
  void NoteCommitted();

  // Returns the oldest event that has failed and is still open, with its failure, or else null.
  std::pair<const Record*, absl::Status> FirstFailure() const;
  // Whether an event has failed so often, while no other was sent, that another process should try.
  bool should_hand_over() const { return should_hand_over_; }
  void NoteHandedOver();

 private:
  struct Slot {
    Record event;
    Checkpoint before;
    Fate fate = Fate::kOpen;
    absl::Status why = {};
  };
  struct Lane {
    bool is_sending = false;
    absl::Status failure = {};
    Deadline pause_end = Deadline::After({});
    JobPace pace = {};
    int refusals = 0;
    // It has failed so often since the outbox had made that much progress.
    int failures_in_a_row = 0;
    std::uint64_t progress = 0;
  };

  void Settle(std::uint64_t number, Fate fate, const absl::Status& why = {});
  // Returns the indexes of the slots of the next commit. Those that the cursor passes come first.
  std::vector<std::size_t> SlotsToCommit(std::size_t& passed) const;

  const JobOptions& options_;
  JobCursor cursor_;
  JobCursor end_;
  std::uint64_t first_ = 0;  // The number of the first slot.
  std::deque<Slot> slots_;
  std::size_t bytes_ = 0;
  std::size_t uncommitted_ = 0;
  std::map<std::string, std::deque<std::uint64_t>> open_;  // By key.
  std::map<std::string, std::uint64_t> last_parked_;       // By key, while that event is here.
  std::set<std::uint64_t> ready_;  // The first open event of each key, unless it has a lane.
  std::map<std::uint64_t, Lane> lanes_;
  std::map<std::uint64_t, Lane> earlier_lanes_;  // Those from before the restart.
  Deadline held_until_ = Deadline::After({});    // The receiver has asked for this pause.
  std::uint64_t progress_ = 0;
  bool should_hand_over_ = false;
};

}  // namespace engine::inline libhalo
