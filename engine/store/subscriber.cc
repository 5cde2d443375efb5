// The jobs that follow streams from a stored checkpoint: SubscribeAsLeader and RunOutbox.

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/store/call.h"
#include "engine/store/fetch.h"
#include "engine/store/leased_job.h"
#include "engine/store/own_streams.h"
#include "engine/store/past.h"
#include "engine/store/subscription.h"
#include "engine/store/write.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kReactionRetryPause = std::chrono::seconds(1);
// A transaction takes no more events after this many bytes or this much time, because all other
// writers wait for it.
constexpr std::size_t kReactionBytes = std::size_t{256} << 10;
constexpr Duration kReactionTime = std::chrono::milliseconds(20);
constexpr std::size_t kCheckpointBytes = RowCost(128, 64);
// The destruction of a job waits for the transaction under way.
constexpr Duration kReactionTimeout = std::chrono::seconds(5);

// In the stored format, a job has one row with a Checkpoint for each of its streams.
struct StoredCheckpoint {
  std::string KeyOf(const Stream& stream) const { return job + "/" + stream.name(); }

  std::vector<std::string> Keys() const {
    std::vector<std::string> keys;
    keys.reserve(streams.size());
    for (const Stream& stream : streams) {
      keys.push_back(KeyOf(stream));
    }
    return keys;
  }

  MergedCheckpoint Get(const Reader& state) const {
    MergedCheckpoint checkpoint;
    for (const Stream& stream : streams) {
      checkpoint.Set(stream.id(), state.Get(CheckpointTable(), KeyOf(stream)));
    }
    return checkpoint;
  }

  bool IsSet(const Reader& state) const {
    return std::ranges::all_of(streams, [&](const Stream& stream) {
      return state.Find(CheckpointTable(), KeyOf(stream)) != nullptr;
    });
  }

  absl::Status Put(ViewReader& state, const MergedCheckpoint& checkpoint) const {
    return state.Decide([&] {
      Changes changes;
      for (const Stream& stream : streams) {
        const Checkpoint* stored = state.Find(CheckpointTable(), KeyOf(stream));
        if (const Checkpoint next = checkpoint.Of(stream.id()); !stored || *stored != next) {
          changes.push_back(CheckpointTable().Put(KeyOf(stream), next.ToString()));
        }
      }
      return changes;
    });
  }

  absl::Status PutUnlessSet(ViewReader& state,
                            absl::FunctionRef<Checkpoint(const Stream&)> start_in) const {
    MergedCheckpoint checkpoint;
    for (const Stream& stream : streams) {
      const Checkpoint* stored = state.Find(CheckpointTable(), KeyOf(stream));
      checkpoint.Set(stream.id(), stored == nullptr ? start_in(stream) : *stored);
    }
    return Put(state, checkpoint);
  }

  std::string Describe(const Record& event) const {
    return absl::StrFormat("event %d of %s", Raw(event.position),
                           std::ranges::find(streams, event.stream, &Stream::id)->name());
  }

  std::string job;
  std::vector<Stream> streams;
  std::string lease = {};
};

// A job has no checkpoint before its first commit. So that ResetJob in another process knows the
// job even then, its leader puts a row with this key into KeyValue.
std::string StartMarkOf(const std::string& checkpoint) {
  return "job-started/" + checkpoint;
}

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

// It has either `react` or `send`.
struct Subscriber {
  void operator()(LeasedJob& job, Term& term) const {
    absl::Status status;
    TermProgress progress;
    while (term.valid() && !IsFenced(status)) {
      const ViewPtr view = core.runtime().main().Last();
      const absl::StatusOr<bool> had_events = CommitPage(*view, term, progress);
      status = had_events.status();
      job.Report(term, status);
      if (!had_events.ok()) {
        term.WaitUntilEnded(Deadline::After(kReactionRetryPause));
      } else if (!*had_events) {
        WaitForEvents(*view, term);
      }
    }
    job.Report(term, absl::OkStatus());  // The next leader reports what still fails.
  }

  // A restore or ResetJob can rewind the checkpoint and leave the events as they are.
  void WaitForEvents(const View& seen, Term& term) const {
    const Term::Signal signal = term.OnEnd([this] { core.timers().CheckConditions(); });
    Await<bool>([&](const auto& done) {
      core.AfterChange(
          stored.streams, seen, Deadline::After(kReactionRetryPause), [done] { done(true); },
          &term);
    }).IgnoreError();
  }

  absl::StatusOr<bool> CommitPage(const View& view, Term& term, TermProgress& progress) const {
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
      RETURN_IF_ERROR(MarkStart());
      progress.has_marked_start = true;
    }
    ASSIGN_OR_RETURN(const std::vector<Record>* unhandled,
                     progress.unhandled.After(after, core, view, stored.streams));
    const std::vector<Record>& events = *unhandled;
    if (events.empty()) {
      return false;
    }
    if (send) {
      RETURN_IF_ERROR(Send(events, term));
    }
    // The events were read without the lock. If they are outdated, the next page replaces them.
    const auto body = [&](ViewReader& state) -> absl::Status {
      const bool is_same_history =
          HistoriesOf(stored.streams, state.view()) == HistoriesOf(stored.streams, view);
      if (!GUARD("library.reacts-in-history", is_same_history) ||
          !GUARD("library.reacts-once", stored.Get(state) == after)) {
        return absl::OkStatus();
      }
      ASSIGN_OR_RETURN(const std::size_t count, send ? events.size() : ReactTo(events, state));
      MergedCheckpoint done = after;
      for (const Record& event : std::span(events).first(count)) {
        done.Pass(event);
      }
      return stored.Put(state, done);
    };
    RETURN_IF_ERROR(CommitWrite(core, body, fenced).status());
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

  absl::Status MarkStart() const {
    for (const std::string& key : stored.Keys()) {
      RETURN_IF_ERROR(core.runtime().engine().key_value().Put(StartMarkOf(key), "", std::nullopt,
                                                              Deadline::After(kReactionTimeout)));
    }
    return absl::OkStatus();
  }

  absl::Status Send(const std::vector<Record>& events, Term& term) const {
    const absl::Status sent = RunUserCode(AllowedCalls::kAll, [&] { return send(events, term); });
    if (GUARD("library.outbox", sent.ok())) {
      return absl::OkStatus();
    }
    return {sent.code(),
            "the page from " + stored.Describe(events.front()) + ": " + MessageOf(sent)};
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
        return absl::Status(status.code(), stored.Describe(event) + ": " + MessageOf(status));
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
  Timestamp skips_through =
      {};  // With `starts_at_end`, the time of the newest record at the start.
};

absl::StatusOr<StoredCheckpoint> CheckpointOfJob(StoreCore& core, const std::string& name,
                                                 std::vector<Stream> events) {
  RETURN_IF_ERROR(CheckSubscribed(core, events));
  std::string lease = name;
  for (const Stream& stream : events) {
    if (!stream.definition().holds_events) {
      return absl::InvalidArgumentError("stream " + stream.name() +
                                        " holds states, which compaction could remove unseen");
    }
    lease += (&stream == &events.front() ? "/" : ".") + stream.name();
  }
  RETURN_IF_ERROR(LeasedJob::CheckStart(core, lease));
  return StoredCheckpoint{name, std::move(events), std::move(lease)};
}

absl::StatusOr<std::unique_ptr<Job>> StartSubscriber(const std::shared_ptr<StoreCore>& core,
                                                     Subscriber subscriber) {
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

// Returns the keys of a job's checkpoints that are not stored, and that no process has started
// with.
absl::StatusOr<std::vector<std::string>> UnknownKeysOf(StoreCore& core,
                                                       const StoredCheckpoint& stored) {
  const Deadline deadline = core.NewDeadline();
  ASSIGN_OR_RETURN(const Fetched latest, FetchAndWait(core, {core.runtime().main(), deadline}));
  const auto& checkpoints = TableImage::In(*latest.view, CheckpointTable()).rows_in_memory();
  std::vector<std::string> unknown;
  for (const std::string& key : stored.Keys()) {
    if (FindRowIn(checkpoints, key) != nullptr || core.jobs().WasStarted(key)) {
      continue;
    }
    ASSIGN_OR_RETURN(const std::optional<Entry> mark,
                     core.runtime().engine().key_value().Get(StartMarkOf(key), deadline));
    if (!mark) {
      unknown.push_back(key);
    }
  }
  return unknown;
}

// A job that has lost its checkpoint would repeat all its work. No job of this store can start
// until the result is destroyed.
absl::StatusOr<JobList::Claim> CheckNotRunning(StoreCore& core, const StoredCheckpoint& stored) {
  absl::Status is_running = absl::FailedPreconditionError(
      "the job " + stored.lease + " still runs; end it in all processes first");
  const absl::StatusOr<JobList::Claim> claim = core.jobs().ClaimNames(stored.Keys());
  if (!claim.ok()) {
    return is_running;
  }
  Leases& leases = core.runtime().engine().leases();
  Fence term{stored.lease, "remove-job", 0};
  ASSIGN_OR_RETURN(
      const LeaseAnswer answer,
      leases.Acquire(term.lease, term.holder, core.options().lease_ttl, core.NewDeadline()));
  if (!answer.held) {
    return is_running;
  }
  term.token = answer.token;
  RETURN_IF_ERROR(leases.Release(term, core.NewDeadline()));
  return *claim;
}

absl::Status UnknownJobError(const std::string& key) {
  return absl::NotFoundError("the store has no job " + key +
                             "; check its name and streams, or start it first");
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

absl::Status Store::ResetJob(const std::string& name, const Stream& events, Checkpoint after) {
  return ResetJob(name, std::vector{events}, CheckpointOfOne(events, after));
}

absl::Status Store::ResetJob(const std::string& name, std::vector<Stream> events,
                             const MergedCheckpoint& after) {
  RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
  ASSIGN_OR_RETURN(const auto stored, CheckpointOfJob(*core_, name, std::move(events)));
  ASSIGN_OR_RETURN(const std::vector<std::string> unknown, UnknownKeysOf(*core_, stored));
  if (!unknown.empty()) {
    return UnknownJobError(unknown.front());
  }
  RETURN_IF_ERROR(Subscribe(stored.streams, after).Next().status());
  const auto reset = [&](ViewReader& state) { return stored.Put(state, after); };
  return CommitWrite(*core_, reset, {}).status();
}

absl::Status Store::RemoveJob(const std::string& name, std::vector<Stream> events) {
  RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
  ASSIGN_OR_RETURN(const auto stored, CheckpointOfJob(*core_, name, std::move(events)));
  ASSIGN_OR_RETURN(const std::vector<std::string> unknown, UnknownKeysOf(*core_, stored));
  if (unknown.size() == stored.streams.size()) {
    return UnknownJobError(stored.lease);
  }
  ASSIGN_OR_RETURN(const JobList::Claim claim, CheckNotRunning(*core_, stored));
  Changes removals;
  for (const std::string& key : stored.Keys()) {
    RETURN_IF_ERROR(
        core_->runtime().engine().key_value().Delete(StartMarkOf(key), core_->NewDeadline()));
    core_->jobs().ForgetStarted(key);
    removals.push_back(CheckpointTable().Remove(key));
  }
  const auto remove = [&](ViewReader& state) { return state.Decide([&] { return removals; }); };
  RETURN_IF_ERROR(CommitWrite(*core_, remove, {}).status());
  return ShareJobStatus(core_->runtime().engine().key_value(), stored.lease, absl::OkStatus());
}

}  // namespace engine::inline libhalo
