#include "engine/store/jobs/event_work.h"

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/store/write.h"

namespace engine::inline libhalo {
namespace {

// The destruction of an outbox waits for the commit that it makes after Store::Stop.
constexpr Duration kLastCommitTimeout = std::chrono::seconds(1);
constexpr Duration kLongestIdleWait = std::chrono::hours(1);

}  // namespace

EventWork::EventWork(Setup setup, bool is_outbox)
    : RetriedWork(setup.core, std::move(setup.options)),
      stored_(std::move(setup.stored)),
      is_outbox_(is_outbox),
      start_(std::move(setup.start)) {}

std::vector<std::string> EventWork::pause_names() const {
  std::vector<std::string> names = stored_.Keys();
  if (!options().former_name.empty()) {
    std::ranges::copy(StoredCheckpoint{options().former_name, stored_.streams}.Keys(),
                      std::back_inserter(names));
  }
  return names;
}

void EventWork::BeginTerm() {
  RetriedWork::BeginTerm();
  start_.BeginTerm();
  unhandled_ = {};
}

MergedCheckpoint EventWork::PlaceIn(const View& view) const {
  return marks_.CursorIn(ViewReader(core().declared(), view)).after;
}

MergedCheckpoint EventWork::EndsIn(const View& view) const {
  MergedCheckpoint ends;
  for (const Stream& stream : stored_.streams) {
    const StreamView& end = *view.Find(stream.id());
    ends.Set(stream.id(), {end.position, end.digest});
  }
  return ends;
}

absl::StatusOr<JobWait> EventWork::Attempt(const View& view, Term& term) {
  ASSIGN_OR_RETURN(const bool has_moved, start_.Prepare(view, term));
  if (has_moved) {
    return JobWait();
  }
  const ViewReader seen(core().declared(), view);
  Turn turn{marks_.CursorIn(seen), HistoriesOf(stored_.streams, view), term, marks_.Count(seen)};
  return Follow(view, turn);
}

bool EventWork::IsCurrent(const Turn& turn, const ViewReader& state) const {
  return GUARD("library.reacts-in-history",
               HistoriesOf(stored_.streams, state.view()) == turn.histories) &&
         GUARD("library.reacts-once", marks_.IsAt(state, turn.cursor));
}

absl::StatusOr<bool> EventWork::Commit(Turn& turn, Take take) const {
  std::optional<Settled> settled;
  std::optional<std::uint64_t> marks;
  const auto body = [&](ViewReader& state) -> absl::Status {
    settled.reset();
    // A paused outbox still notes what it has sent.
    if (!IsCurrent(turn, state) || (!is_outbox_ && IsPausedIn(state.view()))) {
      return absl::OkStatus();
    }
    const bool are_marks_known = turn.marks == marks_.Count(state);
    ASSIGN_OR_RETURN(settled, take(state));
    if (!settled->events.empty()) {
      RETURN_IF_ERROR(
          marks_.Settle(state, turn.cursor, settled->events, settled->passed, options().parked));
    }
    marks = are_marks_known ? std::optional(marks_.Count(state)) : std::nullopt;
    return absl::OkStatus();
  };
  WriteOptions fenced = {.fence = turn.term.fence(), .timeout = kJobWriteTimeout};
  absl::Status status = CommitWrite(core(), body, fenced).status();
  if (!status.ok() && is_outbox_ && core().timers().is_stopped()) {
    // The next leader would send these events again. The lease is released only after this step.
    fenced.timeout = kLastCommitTimeout;
    status = CommitWrite(core(), body, fenced, AfterStop::kTriesOnce).status();
  }
  RETURN_IF_ERROR(status);
  if (!settled) {
    return false;
  }
  turn.marks = marks;
  for (const Settlement& one : settled->events) {
    if (one.fate == Fate::kFailed) {
      Log(Severity::kWarning, "a job has parked an event",
          {{"lease", stored_.lease},
           {"event", stored_.Describe(*one.event)},
           {"why", MessageOf(one.why)}});
    }
  }
  return true;
}

// A restore or an operator can change the cursor or the marks, and leave the events as they are.
JobWait EventWork::WaitForNews(const View& view, const Turn& turn, Duration longest) const {
  const auto has_news = [this, cursor = turn.cursor, marks = turn.marks,
                         ends = EndsIn(view)](const View& later) {
    const ViewReader seen(core().declared(), later);
    return EndsIn(later) != ends || marks_.CursorIn(seen) != cursor || marks != marks_.Count(seen);
  };
  return {longest, has_news, stored_.streams};
}

absl::StatusOr<JobWait> EventWork::ReachEnd(const View& view, Turn& turn) {
  if (!turn.cursor.is_retry) {
    return WaitForNews(view, turn, kLongestIdleWait);
  }
  const auto end_retry = [this](ViewReader& state) -> absl::StatusOr<Settled> {
    RETURN_IF_ERROR(state.Decide([this] { return marks_.EndRetry(); }));
    return Settled();
  };
  unhandled_ = {};
  RETURN_IF_ERROR(Commit(turn, end_retry).status());
  return JobWait();
}

}  // namespace engine::inline libhalo
