#include "engine/store/jobs/subscriber.h"

#include <map>
#include <set>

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
  // These two tell of the failed events among `fates`. The first is by their indexes.
  std::map<std::size_t, absl::Status> whys = {};
  std::set<std::string> failed_keys = {};

  void Park(const Record& event, const absl::Status& why) {
    whys[fates.size()] = why;
    fates.push_back(Fate::kFailed);
    if (!event.key.empty()) {
      failed_keys.insert(event.key);
    }
  }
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

class Subscriber final : public EventWork {
 public:
  Subscriber(Setup setup, EventFunction function)
      : EventWork(std::move(setup), /*is_outbox=*/!function.react),
        function_(std::move(function)) {}

 private:
  // The events that follow the turn's cursor.
  struct Page {
    bool is_retry() const { return turn.cursor.is_retry; }
    bool has_marks() const { return turn.marks != 0; }
    // A retry tries each event once, unless the receiver has named a pause or the term has ended.
    bool StaysParkedAfter(const absl::Status& failure) const {
      return is_retry() && !NamesPause(failure) && turn.term.valid();
    }

    Turn& turn;
    const std::vector<Record>& events;
  };

  absl::StatusOr<JobWait> Follow(const View& view, Turn& turn) override {
    ASSIGN_OR_RETURN(const std::vector<Record>* events, EventsAfter(turn.cursor, view));
    if (events->empty()) {
      return ReachEnd(view, turn);
    }
    const ViewReader seen(core().declared(), view);
    const Page page{turn, *events};
    RETURN_IF_ERROR(MustPark(page, events->front()) ? Park(page) : Handle(page, seen));
    return JobWait();
  }

  Fate FateOf(const Page& page, const Record& event, const Reader& state) const {
    return page.has_marks() ? marks().FateOf(state, page.turn.cursor, event) : Fate::kOpen;
  }

  static Settled SettledBy(const Page& page, const Handled& handled) {
    Settled settled{.events = {}, .passed = handled.fates.size()};
    MergedCheckpoint place = page.turn.cursor.after;
    for (std::size_t i = 0; i < handled.fates.size(); ++i) {
      const Record& event = page.events[i];
      settled.events.push_back({&event, place.Of(event.stream), handled.fates[i]});
      place.Pass(event);
    }
    for (const auto& [i, why] : handled.whys) {
      settled.events[i].why = why;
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
      return SettledBy(page, handled);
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
    if (handled.is_of_one_event && !NamesPause(handled.failure) && !page.is_retry()) {
      refusals_ = {event.stream, Checkpoint::After(event),
                   refusals_.IsOf(event) ? refusals_.count + 1 : 1, handled.failure};
    }
    const std::string page_of = handled.is_of_one_event ? "" : "the page from ";
    return MustPark(page, event) ? absl::OkStatus()
                                 : FailureAt(page_of + stored().Describe(event), handled.failure);
  }

  bool MustPark(const Page& page, const Record& event) const {
    return options().parked && !page.is_retry() && refusals_.IsOf(event) &&
           GUARD("library.parks-late", refusals_.count >= options().park_after);
  }

  absl::Status Park(const Page& page) {
    Handled parked;
    parked.Park(page.events.front(), refusals_.last);
    const auto take = [&](ViewReader& /*state*/) { return SettledBy(page, parked); };
    RETURN_IF_ERROR(Commit(page.turn, take).status());
    refusals_ = {};
    return absl::OkStatus();
  }

  // If the function fails, only the events before its first one are settled.
  Handled SendPage(const Page& page, const Reader& seen) {
    const std::size_t limit = page.is_retry() ? page_of_retry_ : pace().page_limit();
    Handled handled;
    std::vector<Record> open;
    for (std::size_t i = 0; i < page.events.size() && open.size() < limit; ++i) {
      if (handled.fates.emplace_back(FateOf(page, page.events[i], seen)) == Fate::kOpen) {
        open.push_back(page.events[i]);
      }
    }
    const absl::Status status = RunUserCode(AllowedCalls::kAll, [&] {
      return open.empty() ? absl::OkStatus() : function_.send(open, page.turn.term);
    });
    if (page.is_retry()) {
      page_of_retry_ = status.ok() ? std::min(2 * limit, EventMarks::kEventsOfWrite) : 1;
    }
    if (GUARD("library.outbox", status.ok())) {
      std::ranges::replace(handled.fates, Fate::kOpen, Fate::kHandled);
      return handled;
    }
    handled.fates.erase(std::ranges::find(handled.fates, Fate::kOpen), handled.fates.end());
    if (!page.StaysParkedAfter(status)) {
      pace().NoteFailedPage(open.size());
      handled.failure = status;
      handled.is_of_one_event = open.size() == 1;
    } else if (open.size() == 1) {
      handled.Park(open.front(), status);
    }
    return handled;
  }

  Handled SendEach(const Page& page, const Reader& seen) const {
    const Deadline until = Deadline::After(kSendingTime);
    Term& term = page.turn.term;
    Handled handled;
    for (const Record& event : page.events) {
      if (!term.valid() || until.HasPassed() || !handled.failure.ok()) {
        break;
      }
      const Fate fate =
          GUARD_AGAINST("library.retry-stays-behind", handled.failed_keys.contains(event.key))
              ? Fate::kBehind
              : FateOf(page, event, seen);
      if (fate != Fate::kOpen) {
        handled.fates.push_back(fate);
        continue;
      }
      const absl::Status status =
          RunUserCode(AllowedCalls::kAll, [&] { return function_.send_one(event, term); });
      if (GUARD("library.outbox-of-events", status.ok())) {
        handled.fates.push_back(Fate::kHandled);
      } else if (page.StaysParkedAfter(status)) {
        handled.Park(event, status);
      } else {
        handled.failure = status;
      }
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
      spare_bytes += page.has_marks() ? EventMarks::kBytesOfEvent : 0;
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
        if (handled.fates.empty() && page.StaysParkedAfter(status)) {
          handled.Park(event, status);
        } else if (handled.fates.empty()) {
          handled.failure = status;
        }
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
  // Parked events may well fail again, so a retry's pages grow only while they pass.
  std::size_t page_of_retry_ = 1;
};

}  // namespace

std::unique_ptr<JobWork> MakeSubscriber(EventWork::Setup setup, EventFunction function) {
  return std::make_unique<Subscriber>(std::move(setup), std::move(function));
}

}  // namespace engine::inline libhalo
