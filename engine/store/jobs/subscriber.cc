#include "engine/store/jobs/subscriber.h"

#include "engine/base/guard.h"
#include "engine/tables/metadata_log.h"
#include "engine/tables/unique_indexes.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kCheckpointBytes = RowCost(128, 64);

// The first events of a page are settled, and the function has perhaps failed the next one.
struct Handled {
  std::vector<Fate> fates = {};
  absl::Status failure = {};
  bool is_of_one_event = true;  // Otherwise a page has failed.
};

// The function has failed this event so many times in a row.
struct Refusals {
  bool IsOf(const Record& event, const JobCursor& cursor) const {
    return event.stream == stream && Checkpoint::After(event) == after &&
           cursor.is_retry == is_retry;
  }

  StreamId stream = StreamId::kInvalid;
  Checkpoint after = {};
  bool is_retry = false;
  int count = 0;
  absl::Status last = {};
};

class Subscriber final : public EventWork {
 public:
  Subscriber(Setup setup, EventFunction function)
      : EventWork(std::move(setup), /*is_outbox=*/!function.react),
        function_(std::move(function)) {}

 private:
  // The events that follow the turn's cursor.
  struct Page {
    const Turn& turn;
    const std::vector<Record>& events;
    bool has_marks;
  };

  absl::StatusOr<JobWait> Follow(const View& view, Turn& turn) override {
    ASSIGN_OR_RETURN(const std::vector<Record>* events, EventsAfter(turn.cursor, view));
    if (events->empty()) {
      return ReachEnd(view, turn);
    }
    const ViewReader seen(core().declared(), view);
    const Page page{turn, *events, !marks().IsEmpty(seen)};
    RETURN_IF_ERROR(MustPark(page, events->front()) ? Park(page) : Handle(page, seen));
    return JobWait();
  }

  Fate FateOf(const Page& page, const Record& event, const Reader& state) const {
    return page.has_marks ? marks().FateOf(state, page.turn.cursor, event) : Fate::kOpen;
  }

  static Settled SettledBy(const Page& page, const std::vector<Fate>& fates) {
    Settled settled{.events = {}, .passed = fates.size()};
    MergedCheckpoint place = page.turn.cursor.after;
    for (std::size_t i = 0; i < fates.size(); ++i) {
      const Record& event = page.events[i];
      settled.events.push_back({&event, place.Of(event.stream), fates[i]});
      place.Pass(event);
    }
    return settled;
  }

  absl::Status Handle(const Page& page, const Reader& seen) {
    Handled handled;
    if (!function_.react) {
      handled = function_.send ? SendPage(page, seen) : SendEach(page, seen);
    }
    const auto take = [&](ViewReader& state) -> absl::StatusOr<Settled> {
      if (function_.react) {
        ASSIGN_OR_RETURN(handled, ReactTo(page, state));
      }
      return SettledBy(page, handled.fates);
    };
    if (function_.react || !handled.fates.empty()) {
      RETURN_IF_ERROR(Commit(page.turn, take).status());
    }
    if (handled.failure.ok()) {
      return absl::OkStatus();
    }
    if (!handled.fates.empty()) {
      pace().NoteProgress();
    }
    const Record& event = page.events[handled.fates.size()];
    if (handled.is_of_one_event && !NamesPause(handled.failure)) {
      const JobCursor& cursor = page.turn.cursor;
      refusals_ = {event.stream, Checkpoint::After(event), cursor.is_retry,
                   refusals_.IsOf(event, cursor) ? refusals_.count + 1 : 1, handled.failure};
    }
    const std::string page_of = handled.is_of_one_event ? "" : "the page from ";
    return MustPark(page, event) ? absl::OkStatus()
                                 : FailureAt(page_of + stored().Describe(event), handled.failure);
  }

  bool MustPark(const Page& page, const Record& event) const {
    const int failures = FailuresToPark(page.turn.cursor);
    return failures > 0 && refusals_.IsOf(event, page.turn.cursor) &&
           GUARD("library.parks-late", refusals_.count >= failures);
  }

  absl::Status Park(const Page& page) {
    Settled parked = SettledBy(page, {Fate::kFailed});
    parked.events.front().why = refusals_.last;
    RETURN_IF_ERROR(Commit(page.turn, [&](ViewReader& /*state*/) { return parked; }).status());
    refusals_ = {};
    return absl::OkStatus();
  }

  // If the function fails, only the events before its first one are settled.
  Handled SendPage(const Page& page, const Reader& seen) {
    std::vector<Fate> fates;
    std::vector<Record> open;
    for (std::size_t i = 0; i < page.events.size() && open.size() < pace().page_limit(); ++i) {
      if (fates.emplace_back(FateOf(page, page.events[i], seen)) == Fate::kOpen) {
        open.push_back(page.events[i]);
      }
    }
    const absl::Status status = RunUserCode(AllowedCalls::kAll, [&] {
      return open.empty() ? absl::OkStatus() : function_.send(open, page.turn.term);
    });
    if (GUARD("library.outbox", status.ok())) {
      std::ranges::replace(fates, Fate::kOpen, Fate::kHandled);
      return {std::move(fates)};
    }
    pace().NoteFailedPage(open.size());
    fates.erase(std::ranges::find(fates, Fate::kOpen), fates.end());
    return {std::move(fates), status, open.size() == 1};
  }

  Handled SendEach(const Page& page, const Reader& seen) const {
    const Deadline until = Deadline::After(kSendingTime);
    Term& term = page.turn.term;
    Handled handled;
    for (const Record& event : page.events) {
      if (!term.valid() || until.HasPassed()) {
        break;
      }
      if (const Fate fate = FateOf(page, event, seen); fate != Fate::kOpen) {
        handled.fates.push_back(fate);
        continue;
      }
      const absl::Status status =
          RunUserCode(AllowedCalls::kAll, [&] { return function_.send_one(event, term); });
      if (!GUARD("library.outbox-of-events", status.ok())) {
        handled.failure = status;
        break;
      }
      handled.fates.push_back(Fate::kHandled);
    }
    return handled;
  }

  // A refused event ends the transaction. It is the first of the next one, where its failure
  // counts.
  absl::StatusOr<Handled> ReactTo(const Page& page, ViewReader& state) const {
    const Deadline until = Deadline::After(kJobWriteTime);
    std::size_t spare_bytes = kCheckpointBytes * stored().streams.size();
    Handled handled;
    for (const Record& event : page.events) {
      spare_bytes += page.has_marks ? EventMarks::kBytesOfEvent : 0;
      const Fate fate = FateOf(page, event, state);
      absl::Status status;
      if (fate == Fate::kOpen) {
        status = state.Decide([&] { return function_.react(state, event); }, spare_bytes,
                              MetadataOfReaction(event));
      }
      // A deployment must not park an event.
      if (IsLocalFault(status) ||
          GUARD_AGAINST("library.deployment-parks-nothing", LacksUniqueIndex(status))) {
        return status;
      }
      if (!GUARD("library.skips-no-event", status.ok())) {
        handled.failure = handled.fates.empty() ? status : absl::OkStatus();
        break;
      }
      handled.fates.push_back(fate == Fate::kOpen ? Fate::kHandled : fate);
      if (state.bytes() >= kJobWriteBytes || until.HasPassed()) {
        break;
      }
    }
    return handled;
  }

  Metadata MetadataOfReaction(const Record& event) const {
    if (event.metadata.all().empty() && options().metadata.all().empty()) {
      return {};
    }
    return MetadataOfJob(
        options().metadata, event.metadata,
        stored().StreamOf(event).name() + "/" + std::to_string(Raw(event.position)));
  }

  const EventFunction function_;
  Refusals refusals_;
};

}  // namespace

std::unique_ptr<JobWork> MakeSubscriber(EventWork::Setup setup, EventFunction function) {
  return std::make_unique<Subscriber>(std::move(setup), std::move(function));
}

}  // namespace engine::inline libhalo
