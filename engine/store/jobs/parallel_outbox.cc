// The job's own thread reads, decides and commits, and further threads only call the function. An
// attempt lasts for as long as any call is under way, so the lease outlasts them all.

#include "engine/store/jobs/parallel_outbox.h"

#include "engine/store/jobs/send_window.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

// While calls are under way, the job looks for new events this often.
constexpr Duration kNewsInterval = std::chrono::milliseconds(10);

// Runs an outbox's function on threads that end with this object. One thread may use it.
class Senders {
 public:
  using Results = std::vector<std::pair<std::uint64_t, absl::Status>>;

  Senders(StoreCore& core, const Store::SendOne& send, Term& term, int threads)
      : core_(core), send_(send), term_(term), threads_("outbox", threads) {}

  // `event` must stay until its result has been taken.
  void Start(std::uint64_t number, const Record& event) {
    ++busy_;
    threads_.Post([this, number, &event] {
      const Callbacks::FenceScope fenced(&core_.callbacks(), term_.fence());
      absl::Status result = RunUserCode(AllowedCalls::kAll, [&] { return send_(event, term_); });
      const MutexLock lock(mutex_);
      results_.emplace_back(number, std::move(result));
      has_result_.Signal();
    });
  }

  Results Take(Deadline deadline) {
    const MutexLock lock(mutex_);
    while (results_.empty() && has_result_.WaitUntil(mutex_, deadline)) {
    }
    busy_ -= results_.size();
    return std::exchange(results_, {});
  }

  bool is_idle() const { return busy_ == 0; }

 private:
  StoreCore& core_;
  const Store::SendOne& send_;
  Term& term_;
  std::size_t busy_ = 0;
  Mutex mutex_;
  CondVar has_result_;
  Results results_ ABSL_GUARDED_BY(mutex_);
  Workers threads_;
};

class ParallelOutbox final : public EventWork {
 public:
  ParallelOutbox(Setup setup, Store::SendOne send)
      : EventWork(std::move(setup), /*is_outbox=*/true), send_(std::move(send)) {}

  void BeginTerm() override {
    EventWork::BeginTerm();
    window_->Restart(window_->cursor(), /*is_same_history=*/true);
  }

 private:
  absl::Status status() const override {
    const auto [event, failure] = window_->FirstFailure();
    return event == nullptr ? failure : FailureAt(stored().Describe(*event), failure);
  }

  bool GivesUpLease() override {
    const bool gives_up = window_->should_hand_over();
    if (gives_up) {
      window_->NoteHandedOver();
    }
    return gives_up;
  }

  absl::StatusOr<JobWait> Follow(const View& view, Turn& turn) override {
    const bool is_same_history = std::exchange(histories_, turn.histories) == turn.histories;
    SendWindow* const window = turn.cursor.is_retry ? &of_retry_ : &of_streams_;
    const bool is_same_window = std::exchange(window_, window) == window;
    if (!is_same_history || !is_same_window || window_->cursor() != turn.cursor ||
        GUARD_AGAINST("library.window-follows-marks", marks_of_window_ != turn.marks)) {
      window_->Restart(turn.cursor, is_same_history);
    }
    marks_of_window_ = turn.marks;
    read_to_.reset();
    RETURN_IF_ERROR(Fill(view));
    if (window_->is_empty()) {
      return ReachEnd(view, turn);
    }
    std::size_t passed = 0;
    if (const Duration left = window_->next_start().Remaining();
        left > Duration::zero() && window_->NextCommit(passed).empty()) {
      return WaitForNews(view, turn, std::min(left, kJobErrorLifetime / 4));
    }
    Senders senders(core(), send_, turn.term, options().parallel_keys);
    absl::Status status = SendUntilIdle(senders, turn);
    while (!senders.is_idle()) {
      TakeResults(senders, turn, Deadline::Infinite());
    }
    status.Update(CommitSettled(turn));
    marks_of_window_ = turn.marks;
    RETURN_IF_ERROR(status);
    return JobWait();
  }

  absl::Status Fill(const View& view) {
    const ViewReader seen(core().declared(), view);
    while (window_->has_room() && read_to_ != EndsIn(view)) {
      ASSIGN_OR_RETURN(const std::vector<Record>* events, EventsAfter(window_->end(), view));
      const bool has_marks = marks().Count(seen) > 0;
      for (const Record& event : *events) {
        window_->Add(event,
                     has_marks ? marks().FateOf(seen, window_->cursor(), event) : Fate::kOpen);
      }
      if (events->empty()) {
        read_to_ = EndsIn(view);
      }
    }
    return absl::OkStatus();
  }

  bool MayGoOn(const View& view, const Turn& turn) const {
    const ViewReader seen(core().declared(), view);
    return turn.term.valid() && !window_->should_hand_over() && CheckHealthy(view).ok() &&
           HistoriesOf(stored().streams, view) == turn.histories &&
           marks().CursorIn(seen) == turn.cursor && turn.marks == marks().Count(seen) &&
           !IsPausedIn(view) && core().restore_watch().CheckJobMayRun(fires_timers()).ok();
  }

  absl::Status SendUntilIdle(Senders& senders, Turn& turn) {
    Deadline next_commit = Deadline::After(kSendingTime);
    for (ViewPtr view; MayGoOn(*(view = core().runtime().main().Last()), turn);) {
      RETURN_IF_ERROR(Fill(*view));
      while (const std::optional<std::uint64_t> number = window_->Start()) {
        senders.Start(*number, window_->EventOf(*number));
      }
      if (senders.is_idle()) {
        break;
      }
      core().runtime().WantWakeUps();
      TakeResults(senders, turn, Deadline::After(kNewsInterval));
      if (next_commit.HasPassed() || window_->uncommitted() >= EventMarks::kEventsOfWrite) {
        RETURN_IF_ERROR(CommitSettled(turn));
        ReportStatus(turn.term);
        next_commit = Deadline::After(kSendingTime);
      }
    }
    return absl::OkStatus();
  }

  // A call that the term's end has cut short says nothing about its event.
  void TakeResults(Senders& senders, const Turn& turn, Deadline deadline) {
    for (const auto& [number, result] : senders.Take(deadline)) {
      if (result.ok() || turn.term.valid()) {
        window_->Finish(number, result, turn.cursor.is_retry ? 1 : options().park_after);
      }
    }
  }

  absl::Status CommitSettled(Turn& turn) {
    while (true) {
      Settled settled;
      settled.events = window_->NextCommit(settled.passed);
      if (settled.events.empty()) {
        return absl::OkStatus();
      }
      ASSIGN_OR_RETURN(const bool is_committed,
                       Commit(turn, [&](ViewReader& /*state*/) { return settled; }));
      if (!is_committed) {
        return absl::OkStatus();
      }
      window_->NoteCommitted();
      turn.cursor = window_->cursor();
    }
  }

  const Store::SendOne send_;
  // With a window of its own, a retry leaves the other events' counts of failures as they are.
  SendWindow of_streams_{options()};
  SendWindow of_retry_{options()};
  SendWindow* window_ = &of_streams_;
  // If the job has another number of marks, somebody has skipped an event or reset the job.
  std::optional<std::uint64_t> marks_of_window_;
  std::vector<std::uint64_t> histories_;
  std::optional<MergedCheckpoint> read_to_;  // With these ends, no event follows the window.
};

}  // namespace

std::unique_ptr<JobWork> MakeParallelOutbox(EventWork::Setup setup, Store::SendOne send) {
  return std::make_unique<ParallelOutbox>(std::move(setup), std::move(send));
}

}  // namespace engine::inline libhalo
