// EventWork is what the jobs that follow events have in common: their start, their cursor, and the
// commit of what has become of the events.

#pragma once

#include "engine/store/jobs/job_start.h"
#include "engine/store/jobs/retried_work.h"
#include "engine/store/jobs/unhandled_events.h"

namespace engine::inline libhalo {

// An outbox that sends single events commits after this time.
inline constexpr Duration kSendingTime = std::chrono::seconds(1);

class EventWork : public RetriedWork {
 public:
  struct Setup {
    StoreCore& core;
    StoredCheckpoint stored;
    JobStart start;
    JobOptions options;
  };

  bool has_checkpoint() const final { return true; }
  std::vector<std::string> pause_names() const final;
  void BeginTerm() override;

 protected:
  // The events that follow the cursor in these histories are handled in this term.
  struct Turn {
    JobCursor cursor;
    std::vector<std::uint64_t> histories;
    Term& term;
    // The job has so many marks, unless somebody else has changed them. Commit keeps this current.
    std::optional<std::uint64_t> marks;
  };
  // It is the first `passed` events that the cursor passes.
  struct Settled {
    std::vector<Settlement> events;
    std::size_t passed = 0;
  };
  using Take = absl::FunctionRef<absl::StatusOr<Settled>(ViewReader& state)>;

  // An outbox's function has effects outside the store, which a commit only notes.
  EventWork(Setup setup, bool is_outbox);

  // Works as RetriedWork::Attempt.
  virtual absl::StatusOr<JobWait> Follow(const View& view, Turn& turn) = 0;

  const StoredCheckpoint& stored() const { return stored_; }
  const EventMarks& marks() const { return marks_; }
  MergedCheckpoint EndsIn(const View& view) const;

  // Works as UnhandledEvents::After.
  absl::StatusOr<const std::vector<Record>*> EventsAfter(const JobCursor& cursor,
                                                         const View& view) {
    return unhandled_.After(cursor, core(), view, stored_);
  }
  // Commits what `take` adds and returns. The events were read without the lock. If they are
  // outdated, it commits nothing and returns false, and others replace them.
  absl::StatusOr<bool> Commit(Turn& turn, Take take) const;
  // Returns a wait that ends early once there are new events, or the job has been moved.
  JobWait WaitForNews(const View& view, const Turn& turn, Duration longest) const;
  // Call it when no event follows the cursor. It ends a retry, and otherwise waits for news.
  absl::StatusOr<JobWait> ReachEnd(const View& view, Turn& turn);

 private:
  MergedCheckpoint PlaceIn(const View& view) const final;
  absl::StatusOr<JobWait> Attempt(const View& view, Term& term) final;
  bool IsCurrent(const Turn& turn, const ViewReader& state) const;

  const StoredCheckpoint stored_;
  const EventMarks marks_{stored_};
  const bool is_outbox_;
  JobStart start_;
  UnhandledEvents unhandled_;
};

}  // namespace engine::inline libhalo
