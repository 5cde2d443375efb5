// The jobs that follow streams from a stored checkpoint: SubscribeAsLeader and RunOutbox.

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/store/jobs/job_pace.h"
#include "engine/store/jobs/job_start.h"
#include "engine/store/jobs/leased_job.h"
#include "engine/store/jobs/retried_work.h"
#include "engine/store/jobs/unhandled_events.h"
#include "engine/store/write.h"
#include "engine/tables/unique_indexes.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

// An outbox that sends single events commits its checkpoint after this time.
constexpr Duration kSendingTime = std::chrono::seconds(1);
// The destruction of an outbox waits for the commit that it makes after Store::Stop.
constexpr Duration kLastCommitTimeout = std::chrono::seconds(1);
constexpr Duration kLongestIdleWait = std::chrono::hours(1);
constexpr std::size_t kCheckpointBytes = RowCost(128, 64);

// A job has one of these.
struct EventFunction {
  Store::React react = {};
  Store::Send send = {};
  Store::SendOne send_one = {};
};

// The function has handled the first `count` events, and then perhaps failed.
struct Handled {
  std::size_t count = 0;
  absl::Status failure = {};
  bool is_of_one_event = true;  // Otherwise a page has failed.
};

// The function has failed this event so many times in a row.
struct Refusals {
  bool IsOf(const Record& event) const {
    return event.stream == stream && Checkpoint::After(event) == after;
  }

  StreamId stream = StreamId::kInvalid;
  Checkpoint after = {};
  int count = 0;
  absl::Status last = {};
};

MergedCheckpoint EndsOf(const std::vector<Stream>& streams, const View& view) {
  MergedCheckpoint ends;
  for (const Stream& stream : streams) {
    const StreamView& end = *view.Find(stream.id());
    ends.Set(stream.id(), {end.position, end.digest});
  }
  return ends;
}

class Subscriber final : public RetriedWork {
 public:
  Subscriber(StoreCore& core, StoredCheckpoint stored, JobStart start, const JobOptions& options,
             EventFunction function)
      : RetriedWork(core, options),
        stored_(std::move(stored)),
        start_(std::move(start)),
        function_(std::move(function)) {}

  bool has_checkpoint() const override { return true; }
  std::vector<std::string> pause_names() const override {
    std::vector<std::string> names = stored_.Keys();
    if (!options().former_name.empty()) {
      std::ranges::copy(StoredCheckpoint{options().former_name, stored_.streams}.Keys(),
                        std::back_inserter(names));
    }
    return names;
  }
  void BeginTerm() override {
    RetriedWork::BeginTerm();
    start_.BeginTerm();
    unhandled_ = {};
  }

 private:
  // The events that follow `after` on `view`, and the term in which they are handled.
  struct Page {
    const View& view;
    MergedCheckpoint after;
    const std::vector<Record>& events;
    Term& term;
  };
  using Take = absl::FunctionRef<absl::StatusOr<std::size_t>(ViewReader& state)>;

  MergedCheckpoint PlaceIn(const View& view) const override {
    return stored_.Get(ViewReader(core().declared(), view));
  }

  absl::StatusOr<JobWait> Attempt(const View& view, Term& term) override {
    ASSIGN_OR_RETURN(const bool has_moved, start_.Prepare(view, term));
    if (has_moved) {
      return JobWait();
    }
    const MergedCheckpoint after = PlaceIn(view);
    ASSIGN_OR_RETURN(const std::vector<Record>* events,
                     unhandled_.After(after, core(), view, stored_.streams));
    if (events->empty()) {
      // A restore or ResetJob can rewind the checkpoint and leave the events as they are.
      const auto has_work = [this, after, ends = EndsOf(stored_.streams, view)](const View& later) {
        return EndsOf(stored_.streams, later) != ends || PlaceIn(later) != after;
      };
      return JobWait{kLongestIdleWait, has_work, stored_.streams};
    }
    const Page page{view, after, *events, term};
    RETURN_IF_ERROR(MustPark(events->front()) ? Park(page) : Handle(page));
    return JobWait();
  }

  absl::Status Handle(const Page& page) {
    Handled handled;
    if (!function_.react) {
      handled = function_.send ? SendPage(page) : SendEach(page);
    }
    if (function_.react || handled.count > 0) {
      RETURN_IF_ERROR(Commit(page, [&](ViewReader& state) -> absl::StatusOr<std::size_t> {
        if (function_.react) {
          ASSIGN_OR_RETURN(handled, ReactTo(page.events, state));
        }
        return handled.count;
      }));
    }
    if (handled.failure.ok()) {
      return absl::OkStatus();
    }
    if (handled.count > 0) {
      pace().NoteProgress();
    }
    const Record& event = page.events[handled.count];
    if (handled.is_of_one_event && !NamesPause(handled.failure)) {
      refusals_ = {event.stream, Checkpoint::After(event),
                   refusals_.IsOf(event) ? refusals_.count + 1 : 1, handled.failure};
    }
    const std::string page_of = handled.is_of_one_event ? "" : "the page from ";
    return MustPark(event) ? absl::OkStatus()
                           : FailureAt(page_of + stored_.Describe(event), handled.failure);
  }

  // Commits what `take` adds, with the checkpoint after as many events as it returns. The events
  // were read without the lock. If they are outdated, it commits nothing, and others replace them.
  absl::Status Commit(const Page& page, Take take) const {
    const auto body = [&](ViewReader& state) -> absl::Status {
      const bool is_same_history =
          HistoriesOf(stored_.streams, state.view()) == HistoriesOf(stored_.streams, page.view);
      if (!GUARD("library.reacts-in-history", is_same_history) ||
          !GUARD("library.reacts-once", stored_.Get(state) == page.after)) {
        return absl::OkStatus();
      }
      // An outbox still notes what it has sent.
      if (function_.react && IsPausedIn(state.view())) {
        return absl::OkStatus();
      }
      ASSIGN_OR_RETURN(const std::size_t count, take(state));
      MergedCheckpoint done = page.after;
      for (const Record& event : std::span(page.events).first(count)) {
        done.Pass(event);
      }
      return count == 0 ? absl::OkStatus() : stored_.Put(state, done);
    };
    WriteOptions fenced = {.fence = page.term.fence(), .timeout = kJobWriteTimeout};
    absl::Status status = CommitWrite(core(), body, fenced).status();
    if (status.ok() || function_.react || !core().timers().is_stopped()) {
      return status;
    }
    // The next leader would send these events again. The lease is released only after this step.
    fenced.timeout = kLastCommitTimeout;
    return CommitWrite(core(), body, fenced, AfterStop::kTriesOnce).status();
  }

  bool MustPark(const Record& event) const {
    return options().parked && refusals_.IsOf(event) &&
           GUARD("library.parks-late", refusals_.count >= options().park_after);
  }

  absl::Status Park(const Page& page) {
    const Record& event = page.events.front();
    const ParkedEvent parked{stored_.job, stored_.NameOfStream(event), page.after.Of(event.stream),
                             absl::StatusCodeToString(refusals_.last.code())};
    RETURN_IF_ERROR(Commit(page, [&](ViewReader& state) -> absl::StatusOr<std::size_t> {
      RETURN_IF_ERROR(
          state.Decide([&] { return Changes{options().parked->Append(parked.ToString())}; }));
      return 1;
    }));
    Log(Severity::kWarning, "a job has parked an event",
        {{"lease", stored_.lease},
         {"event", stored_.Describe(event)},
         {"why", MessageOf(refusals_.last)}});
    refusals_ = {};
    return absl::OkStatus();
  }

  Handled SendPage(const Page& page) {
    const std::vector<Record>& events = page.events;
    const std::span first = std::span(events).first(std::min(events.size(), pace().page_limit()));
    const absl::Status status = RunUserCode(AllowedCalls::kAll, [&] {
      return first.size() == events.size()
                 ? function_.send(events, page.term)
                 : function_.send({first.begin(), first.end()}, page.term);
    });
    if (GUARD("library.outbox", status.ok())) {
      return {first.size()};
    }
    pace().NoteFailedPage(first.size());
    return {0, status, first.size() == 1};
  }

  Handled SendEach(const Page& page) const {
    const Deadline until = Deadline::After(kSendingTime);
    std::size_t count = 0;
    for (; count < page.events.size() && page.term.valid() && !until.HasPassed(); ++count) {
      const absl::Status status = RunUserCode(
          AllowedCalls::kAll, [&] { return function_.send_one(page.events[count], page.term); });
      if (!GUARD("library.outbox-of-events", status.ok())) {
        return {count, status};
      }
    }
    return {count};
  }

  // A refused event ends the transaction. It is the first of the next one, where its failure
  // counts.
  absl::StatusOr<Handled> ReactTo(const std::vector<Record>& events, ViewReader& state) const {
    const Deadline until = Deadline::After(kJobWriteTime);
    std::size_t count = 0;
    for (const Record& event : events) {
      absl::Status status =
          state.Decide([&] { return function_.react(state, event); },
                       kCheckpointBytes * stored_.streams.size(), MetadataOfReaction(event));
      // A deployment must not park an event.
      if (IsLocalFault(status) ||
          GUARD_AGAINST("library.deployment-parks-nothing", LacksUniqueIndex(status))) {
        return status;
      }
      if (!GUARD("library.skips-no-event", status.ok())) {
        return count > 0 ? Handled{count} : Handled{0, status};
      }
      ++count;
      if (state.bytes() >= kJobWriteBytes || until.HasPassed()) {
        break;
      }
    }
    return Handled{count};
  }

  Metadata MetadataOfReaction(const Record& event) const {
    if (event.metadata.all().empty()) {
      return {};
    }
    Metadata::Values values = event.metadata.all();
    values["cause"] = stored_.NameOfStream(event) + "/" + std::to_string(Raw(event.position));
    return Metadata(std::move(values));
  }

  const StoredCheckpoint stored_;
  JobStart start_;
  const EventFunction function_;
  UnhandledEvents unhandled_;
  Refusals refusals_;
};

absl::Status CheckParking(const StoreCore& core, const JobOptions& options,
                          const std::vector<Stream>& events) {
  if (options.park_after < 0 || options.parked.has_value() != (options.park_after > 0)) {
    return absl::InvalidArgumentError("to park events, set both `park_after` and `parked`");
  }
  if (options.parked && std::ranges::count(events, options.parked->id(), &Stream::id) > 0) {
    return absl::InvalidArgumentError("a job cannot follow the log in which it parks events");
  }
  return options.parked ? core.declared().CheckHasRecords(*options.parked) : absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Job>> StartSubscriber(const std::shared_ptr<StoreCore>& core,
                                                     const std::string& name,
                                                     std::vector<Stream> events,
                                                     const JobOptions& options,
                                                     EventFunction function) {
  ASSIGN_OR_RETURN(const auto stored, CheckpointOfJob(*core, name, std::move(events)));
  RETURN_IF_ERROR(RetriedWork::CheckPause(options));
  RETURN_IF_ERROR(CheckParking(*core, options, stored.streams));
  // Two jobs with one checkpoint would each get only some of the events.
  std::vector<std::string> names = stored.Keys();
  names.push_back(stored.lease);
  ASSIGN_OR_RETURN(const JobList::Claim claim, core->jobs().ClaimNames(std::move(names)));
  ASSIGN_OR_RETURN(JobStart start, JobStart::Make(*core, stored, options));
  return std::make_unique<LeasedJob>(
      core, claim, stored.lease,
      std::make_unique<Subscriber>(*core, stored, std::move(start), options, std::move(function)));
}

}  // namespace

absl::StatusOr<std::unique_ptr<Job>> Store::SubscribeAsLeader(const std::string& name,
                                                              const Stream& events, React react,
                                                              const JobOptions& options) {
  return SubscribeAsLeader(name, std::vector{events}, std::move(react), options);
}

absl::StatusOr<std::unique_ptr<Job>> Store::SubscribeAsLeader(const std::string& name,
                                                              std::vector<Stream> events,
                                                              React react,
                                                              const JobOptions& options) {
  return StartSubscriber(core_, name, std::move(events), options, {.react = std::move(react)});
}

absl::StatusOr<std::unique_ptr<Job>> Store::RunOutbox(const std::string& name, const Stream& events,
                                                      Send send, const JobOptions& options) {
  return RunOutbox(name, std::vector{events}, std::move(send), options);
}

absl::StatusOr<std::unique_ptr<Job>> Store::RunOutbox(const std::string& name,
                                                      std::vector<Stream> events, Send send,
                                                      const JobOptions& options) {
  return StartSubscriber(core_, name, std::move(events), options, {.send = std::move(send)});
}

absl::StatusOr<std::unique_ptr<Job>> Store::RunOutboxOfEvents(const std::string& name,
                                                              std::vector<Stream> events,
                                                              SendOne send,
                                                              const JobOptions& options) {
  return StartSubscriber(core_, name, std::move(events), options, {.send_one = std::move(send)});
}

}  // namespace engine::inline libhalo
