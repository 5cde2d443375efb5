// The jobs that follow streams from a stored checkpoint: SubscribeAsLeader and RunOutbox.

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/store/call.h"
#include "engine/store/job_checkpoint.h"
#include "engine/store/job_pace.h"
#include "engine/store/leased_job.h"
#include "engine/store/past.h"
#include "engine/store/subscription.h"
#include "engine/store/write.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

// A job that waits looks so often whether somebody has moved its checkpoint.
constexpr Duration kCheckpointPollInterval = std::chrono::seconds(1);
// An outbox that sends single events commits its checkpoint after this time.
constexpr Duration kSendingTime = std::chrono::seconds(1);
// A transaction takes no more events after this many bytes or this much time, because all other
// writers wait for it.
constexpr std::size_t kReactionBytes = std::size_t{256} << 10;
constexpr Duration kReactionTime = std::chrono::milliseconds(20);
constexpr std::size_t kCheckpointBytes = RowCost(128, 64);
// The destruction of a job waits for the transaction under way.
constexpr Duration kReactionTimeout = std::chrono::seconds(5);

std::vector<std::uint64_t> HistoriesOf(const std::vector<Stream>& streams, const View& view) {
  std::vector<std::uint64_t> histories;
  histories.reserve(streams.size());
  for (const Stream& stream : streams) {
    histories.push_back(TableImage::In(view, stream).rebuilds);
  }
  return histories;
}

// The events that a leader has read and not yet committed. A commit may take only a few of a page.
class UnhandledEvents {
 public:
  // Returns the events that follow `after` in the history of `view`. Fails as ReadPage does.
  absl::StatusOr<const std::vector<Record>*> After(const MergedCheckpoint& after, StoreCore& core,
                                                   const View& view,
                                                   const std::vector<Stream>& streams) {
    auto next = events_.begin();
    while (next != events_.end() && before_ != after) {
      before_.Pass(*next++);
    }
    events_.erase(events_.begin(), next);
    before_ = after;
    const std::vector<std::uint64_t> histories = HistoriesOf(streams, view);
    if (!GUARD("library.rest-of-history", std::exchange(histories_, histories) == histories)) {
      events_.clear();
    }
    if (events_.empty()) {
      RETURN_IF_ERROR(CatchOutOfMemory([&]() -> absl::Status {
        ASSIGN_OR_RETURN(events_, ReadPage(core, view, streams, after, core.NewDeadline()));
        return absl::OkStatus();
      }));
    }
    return &events_;
  }

 private:
  MergedCheckpoint before_;
  std::vector<std::uint64_t> histories_;
  std::vector<Record> events_;
};

// A job's leader keeps this from one commit to the next, until its term ends.
struct TermProgress {
  UnhandledEvents unhandled;
  bool has_marked_start = false;
};

// The function has handled the first `count` events, and then perhaps failed.
struct Sent {
  std::size_t count = 0;
  absl::Status failure = {};
};

// It has one of the three functions.
struct Subscriber {
  void operator()(LeasedJob& job, Term& term) {
    absl::Status status;
    TermProgress progress;
    while (term.valid() && !IsFenced(status)) {
      const ViewPtr view = core.runtime().main().Last();
      const absl::StatusOr<bool> had_events = CommitPage(*view, term, progress);
      status = had_events.status();
      job.Report(term, status);
      if (had_events.ok()) {
        pace.NoteProgress();
        if (!*had_events) {
          WaitForEvents(*view, term);
        }
      } else if (Pause(job, term, status) &&
                 GUARD_AGAINST("library.hands-over", pace.should_hand_over())) {
        return;  // Its error stays visible until an attempt succeeds.
      }
    }
    job.Report(term, absl::OkStatus());  // The next leader reports what still fails.
  }

  // Returns false if it has ended early, because the term has ended or the checkpoint has moved.
  bool Pause(LeasedJob& job, Term& term, const absl::Status& failure) {
    const auto checkpoint = [this] {
      const ViewPtr view = core.runtime().main().Last();
      return stored.Get(ViewReader(core.declared(), *view));
    };
    const MergedCheckpoint before = checkpoint();
    for (Duration pause = pace.PauseAfter(failure, options); pause > Duration::zero();
         pause -= kCheckpointPollInterval) {
      job.Report(term, failure);  // A shared error expires.
      if (term.WaitUntilEnded(Deadline::After(std::min(pause, kCheckpointPollInterval))) ||
          checkpoint() != before) {
        return false;
      }
    }
    return true;
  }

  // A restore or ResetJob can rewind the checkpoint and leave the events as they are.
  void WaitForEvents(const View& seen, Term& term) const {
    const Term::Signal signal = term.OnEnd([this] { core.timers().CheckConditions(); });
    Await<bool>([&](const auto& done) {
      core.AfterChange(
          stored.streams, seen, Deadline::After(kCheckpointPollInterval), [done] { done(true); },
          &term);
    }).IgnoreError();
  }

  absl::StatusOr<bool> CommitPage(const View& view, Term& term, TermProgress& progress) {
    RETURN_IF_ERROR(CheckHealthy(view));
    const WriteOptions fenced = {.fence = term.fence(), .timeout = kReactionTimeout};
    const ViewReader seen(core.declared(), view);
    const MergedCheckpoint after = stored.Get(seen);
    RETURN_IF_ERROR(seen.error());
    if (options.starts_at_end && !stored.IsSet(seen)) {
      RETURN_IF_ERROR(StartAgain(view, fenced));
      return true;
    }
    if (!progress.has_marked_start && !stored.IsSet(seen)) {
      RETURN_IF_ERROR(MarkStart(view, after));
      progress.has_marked_start = true;
    }
    ASSIGN_OR_RETURN(const std::vector<Record>* unhandled,
                     progress.unhandled.After(after, core, view, stored.streams));
    const std::vector<Record>& events = *unhandled;
    if (events.empty()) {
      return false;
    }
    const Sent sent = react ? Sent() : send ? SendPage(events, term) : SendEach(events, term);
    if (sent.count == 0) {
      RETURN_IF_ERROR(sent.failure);
    }
    // The events were read without the lock. If they are outdated, the next page replaces them.
    const auto body = [&](ViewReader& state) -> absl::Status {
      const bool is_same_history =
          HistoriesOf(stored.streams, state.view()) == HistoriesOf(stored.streams, view);
      if (!GUARD("library.reacts-in-history", is_same_history) ||
          !GUARD("library.reacts-once", stored.Get(state) == after)) {
        return absl::OkStatus();
      }
      ASSIGN_OR_RETURN(const std::size_t count, react ? ReactTo(events, state) : sent.count);
      MergedCheckpoint done = after;
      for (const Record& event : std::span(events).first(count)) {
        done.Pass(event);
      }
      return stored.Put(state, done);
    };
    RETURN_IF_ERROR(CommitWrite(core, body, fenced).status());
    if (!sent.failure.ok()) {
      pace.NoteProgress();
      return sent.failure;
    }
    return true;
  }

  // A restore has taken the job's checkpoint. The events that have come since must not be skipped.
  absl::Status StartAgain(const View& view, const WriteOptions& fenced) const {
    MergedCheckpoint start;
    for (const Stream& stream : stored.streams) {
      ASSIGN_OR_RETURN(const Checkpoint end, FindPastEnd(core.runtime().journal(), stream,
                                                         view.Find(stream.id())->position,
                                                         skips_through, core.NewDeadline()));
      start.Set(stream.id(), end);
    }
    const auto begin = [&](ViewReader& state) {
      return HistoriesOf(stored.streams, state.view()) == HistoriesOf(stored.streams, view)
                 ? stored.PutUnlessSet(state, [&](const Stream& one) { return start.Of(one.id()); })
                 : absl::OkStatus();
    };
    return CommitWrite(core, begin, fenced).status();
  }

  // A job that has merely been renamed repeats all its work, so the log tells of that.
  absl::Status MarkStart(const View& view, const MergedCheckpoint& after) {
    const bool is_first = !std::exchange(has_led, true);
    for (const Stream& stream : stored.streams) {
      if (const std::uint64_t events = Raw(view.Find(stream.id())->position);
          is_first && events > 0 && after.Of(stream.id()) == Checkpoint()) {
        Log(Severity::kInfo, "a new job begins with the events that exist",
            {{"job", stored.job}, {"stream", stream.name()}, {"events", events}});
      }
    }
    for (const std::string& key : stored.Keys()) {
      RETURN_IF_ERROR(core.runtime().engine().key_value().Put(StartMarkOf(key), "", std::nullopt,
                                                              Deadline::After(kReactionTimeout)));
    }
    return absl::OkStatus();
  }

  Sent SendPage(const std::vector<Record>& events, Term& term) {
    const std::span first = std::span(events).first(std::min(events.size(), pace.page_limit()));
    const absl::Status status = RunUserCode(AllowedCalls::kAll, [&] {
      return first.size() == events.size() ? send(events, term)
                                           : send({first.begin(), first.end()}, term);
    });
    if (GUARD("library.outbox", status.ok())) {
      return {first.size()};
    }
    pace.NoteFailedPage(first.size());
    const std::string page = first.size() == 1 ? "" : "the page from ";
    return {0, FailureAt(page + stored.Describe(events.front()), status)};
  }

  Sent SendEach(const std::vector<Record>& events, Term& term) const {
    const Deadline until = Deadline::After(kSendingTime);
    Sent sent;
    for (; sent.count < events.size() && term.valid() && !until.HasPassed(); ++sent.count) {
      const Record& event = events[sent.count];
      const absl::Status status =
          RunUserCode(AllowedCalls::kAll, [&] { return send_one(event, term); });
      if (!GUARD("library.outbox-of-events", status.ok())) {
        sent.failure = FailureAt(stored.Describe(event), status);
        break;
      }
    }
    return sent;
  }

  // Returns how many events it has taken. A refused event ends the transaction. It is the first of
  // the next one, which then fails.
  absl::StatusOr<std::size_t> ReactTo(const std::vector<Record>& events, ViewReader& state) const {
    const Deadline until = Deadline::After(kReactionTime);
    std::size_t count = 0;
    for (const Record& event : events) {
      const absl::Status status = state.Decide([&] { return react(state, event); },
                                               kCheckpointBytes * stored.streams.size());
      if (!GUARD("library.skips-no-event", status.ok())) {
        if (count > 0) {
          break;
        }
        return FailureAt(stored.Describe(event), status);
      }
      ++count;
      if (state.bytes() >= kReactionBytes || until.HasPassed()) {
        break;
      }
    }
    return count;
  }

  StoreCore& core;
  StoredCheckpoint stored;
  JobOptions options;
  Store::React react = {};
  Store::Send send = {};
  Store::SendOne send_one = {};
  // With `starts_at_end`, this is the time of the newest record at the start.
  Timestamp skips_through = {};
  JobPace pace = {};
  bool has_led = false;
};

absl::StatusOr<std::unique_ptr<Job>> StartSubscriber(const std::shared_ptr<StoreCore>& core,
                                                     Subscriber subscriber) {
  if (const Duration pause = subscriber.options.longest_pause;
      pause <= Duration::zero() || pause > std::chrono::hours(24)) {
    return absl::InvalidArgumentError("a job's longest_pause must be positive, and at most a day");
  }
  // Two jobs with one checkpoint would each get only some of the events.
  std::vector<std::string> names = subscriber.stored.Keys();
  names.push_back(subscriber.stored.lease);
  ASSIGN_OR_RETURN(const JobList::Claim claim, core->jobs().ClaimNames(std::move(names)));
  if (subscriber.options.starts_at_end) {
    RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
    const auto begin = [&](ViewReader& state) {
      subscriber.skips_through = state.view().at;
      return subscriber.stored.PutUnlessSet(state,
                                            [&](const Stream& one) { return state.End(one); });
    };
    RETURN_IF_ERROR(CommitWrite(*core, begin, {}).status());
  }
  for (const std::string& key : subscriber.stored.Keys()) {
    core->jobs().NoteStarted(key);
  }
  return std::make_unique<LeasedJob>(core, claim, subscriber.stored.lease, true, subscriber);
}

}  // namespace

absl::StatusOr<std::unique_ptr<Job>> Store::SubscribeAsLeader(const std::string& name,
                                                              const Stream& events, React react,
                                                              JobOptions options) {
  return SubscribeAsLeader(name, std::vector{events}, std::move(react), options);
}

absl::StatusOr<std::unique_ptr<Job>> Store::SubscribeAsLeader(const std::string& name,
                                                              std::vector<Stream> events,
                                                              React react, JobOptions options) {
  ASSIGN_OR_RETURN(const auto stored, CheckpointOfJob(*core_, name, std::move(events)));
  return StartSubscriber(core_, {*core_, stored, options, std::move(react)});
}

absl::StatusOr<std::unique_ptr<Job>> Store::RunOutbox(const std::string& name, const Stream& events,
                                                      Send send, JobOptions options) {
  return RunOutbox(name, std::vector{events}, std::move(send), options);
}

absl::StatusOr<std::unique_ptr<Job>> Store::RunOutbox(const std::string& name,
                                                      std::vector<Stream> events, Send send,
                                                      JobOptions options) {
  ASSIGN_OR_RETURN(const auto stored, CheckpointOfJob(*core_, name, std::move(events)));
  return StartSubscriber(core_, {*core_, stored, options, {}, std::move(send)});
}

absl::StatusOr<std::unique_ptr<Job>> Store::RunOutboxOfEvents(const std::string& name,
                                                              std::vector<Stream> events,
                                                              SendOne send, JobOptions options) {
  ASSIGN_OR_RETURN(const auto stored, CheckpointOfJob(*core_, name, std::move(events)));
  return StartSubscriber(core_, {*core_, stored, options, {}, {}, std::move(send)});
}

}  // namespace engine::inline libhalo
