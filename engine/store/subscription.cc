#include "engine/store/subscription.h"

#include <deque>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/store/call.h"
#include "engine/store/fetch.h"
#include "engine/store/stream_feed.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kLongestWait = std::chrono::years(100);  // Longer ones overflow a deadline.
// A call with a `wait` gives the database this much longer to answer.
constexpr Duration kAnswerGrace = std::chrono::seconds(1);
// Calls that wait at the end of their streams catch up together, at multiples of this time.
constexpr Duration kSharedCatchUpInterval = std::chrono::milliseconds(5);

// One call of Next reads, waits for a change if there was nothing, and reads again.
struct NextPage {
  using Done = Store::Callback<absl::StatusOr<std::vector<Record>>>;

  // After a commit, each subscriber comes back for more. A catch-up for each would find nothing.
  void Start(Done done) const {
    const ViewPtr view = core.LaneOf(streams[0]).Last();
    const auto is_at_end = [&](const Stream& stream) {
      return after.Of(stream.id()).position() == view->Find(stream.id())->position;
    };
    if (!has_wait || !std::ranges::all_of(streams, is_at_end)) {
      return Read(std::move(done));
    }
    const Duration late = SystemClock().SinceBoot() % kSharedCatchUpInterval;
    ReadAfterChange(*view, until.EarlierOf(Deadline::After(kSharedCatchUpInterval - late)),
                    std::move(done));
  }

  void Read(Done done) const {
    FetchRequest request{core.LaneOf(streams[0]), core.NewDeadline()};
    request.stop = stop;
    if (has_wait) {
      request.deadline =
          request.deadline.EarlierOf(Deadline::After(until.Remaining() + kAnswerGrace));
    }
    // A subscriber that is behind this process needs no catch-up, unless its read fails. That of a
    // StateTable does, because another process may have purged the records that the cache has.
    // So does one at the start, whose checkpoint would also fit the records of another store.
    const StreamId first = streams[0].id();
    const ViewPtr last = request.lane.Last();
    request.tries_last_view = streams.size() == 1 &&
                              GUARD("library.purge-seen", streams[0].definition().holds_events) &&
                              last->origin.has_value() && after.Of(first) != Checkpoint() &&
                              after.Of(first).position() < last->Find(first)->position;
    request.read_records = [*this, deadline = request.deadline](const View& view) {
      return ReadPage(core, view, streams, after, deadline);
    };
    Fetch(core, std::move(request),
          [*this, done = std::move(done)](absl::StatusOr<Fetched> fetched) mutable {
            EndOrWait(std::move(fetched), std::move(done));
          });
  }

  void EndOrWait(absl::StatusOr<Fetched> fetched, Done done) const {
    if (!fetched.ok()) {
      return done(fetched.status());
    }
    if (!fetched->records.empty() || until.HasPassed()) {
      return done(std::move(fetched->records));
    }
    ReadAfterChange(*fetched->view, until, std::move(done));
  }

  void ReadAfterChange(const View& seen, Deadline latest, Done done) const {
    auto then = [*this, done = std::move(done)]() mutable {
      if (stop.stop_requested()) {
        return done(CancelledByCallerError());
      }
      core.timers().is_stopped() ? done(StoppedError()) : Read(std::move(done));
    };
    core.AfterChange(streams, seen, latest, std::move(then), stop);
  }

  StoreCore& core;
  std::vector<Stream> streams;
  MergedCheckpoint after;
  Duration wait;
  std::stop_token stop = {};
  bool has_wait = wait > Duration::zero();
  Deadline until = Deadline::After(std::clamp(wait, Duration::zero(), kLongestWait));
};

absl::Status CheckNext(const StoreCore& core, std::vector<Stream>& streams,
                       const MergedCheckpoint& after) {
  RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kReads));
  const bool is_audit =
      streams.size() == 1 && &streams[0].definition() == &Store::AuditLog().definition();
  return is_audit ? absl::OkStatus() : CheckSubscribed(core, streams, after);
}

}  // namespace

MergedCheckpoint CheckpointOfOne(const Stream& stream, Checkpoint after) {
  MergedCheckpoint merged;
  merged.Set(stream.id(), after);
  return merged;
}

absl::Status CheckSubscribed(const StoreCore& core, std::vector<Stream>& streams,
                             const MergedCheckpoint& after) {
  for (const Stream& stream : streams) {
    RETURN_IF_ERROR(core.declared().CheckHasRecords(stream));
  }
  std::ranges::sort(streams, {}, &Stream::id);
  if (streams.empty() || std::ranges::adjacent_find(streams, {}, &Stream::id) != streams.end()) {
    return absl::InvalidArgumentError("name at least one stream, and each only once");
  }
  for (const auto& [id, checkpoint] : after.streams()) {
    if (!std::ranges::binary_search(streams, id, {}, &Stream::id)) {
      return absl::InvalidArgumentError(absl::StrFormat(
          "the checkpoint has a place in stream %d, which is not among the streams", Raw(id)));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Record>> ReadPage(StoreCore& core, const View& view,
                                             const std::vector<Stream>& streams,
                                             const MergedCheckpoint& after, Deadline deadline) {
  std::deque<StreamFeed> feeds;
  std::uint64_t behind = 0;
  for (const Stream& stream : streams) {
    const Checkpoint place = after.Of(stream.id());
    feeds.emplace_back(core, view, stream, place, streams.size());
    behind += Raw(view.Find(stream.id())->position) - Raw(place.position());
  }
  std::vector<Record> page;
  page.reserve(std::min(behind, kSubscriptionPageRows));
  std::size_t bytes = 0;
  RETURN_IF_ERROR(MergeWalks(feeds, deadline, [&](const Record& record) {
    page.push_back(record);
    bytes += RowCost(record.key.size(), record.payload.size());
    return page.size() < kSubscriptionPageRows && bytes < kNewsPageBytes;
  }));
  RETURN_IF_ERROR(core.AddMetadata(view, page, deadline));
  return page;
}

Subscription Store::Subscribe(const Stream& stream, Checkpoint after) {
  return {Subscribe(std::vector{stream}, CheckpointOfOne(stream, after)), after};
}

MergedSubscription Store::Subscribe(std::vector<Stream> streams, MergedCheckpoint after) {
  return {core_, std::move(streams), std::move(after)};
}

void Store::NextAsync(const Stream& stream, Checkpoint after, Duration wait, NextPage::Done done,
                      const std::stop_token& stop) {
  NextAsync(std::vector{stream}, CheckpointOfOne(stream, after), wait, std::move(done), stop);
}

void Store::NextAsync(std::vector<Stream> streams, MergedCheckpoint after, Duration wait,
                      NextPage::Done done, const std::stop_token& stop) {
  core_->callbacks().Run(
      core_->watch().Begin("Next"), CheckNext(*core_, streams, after), std::move(done),
      [&](NextPage::Done end) {
        NextPage{*core_, std::move(streams), std::move(after), wait, stop}.Start(std::move(end));
      });
}

absl::StatusOr<std::vector<Record>> MergedSubscription::Next(Duration wait) {
  return core_->watch().Run("Next", [&]() -> absl::StatusOr<std::vector<Record>> {
    RETURN_IF_ERROR(CheckNext(*core_, streams_, checkpoint_));
    const NextPage next{*core_, streams_, checkpoint_, wait};
    auto records =
        Await<std::vector<Record>>([&](NextPage::Done done) { next.Start(std::move(done)); });
    const bool is_outage =
        absl::IsUnavailable(records.status()) || absl::IsDeadlineExceeded(records.status());
    outage_deadline_ =
        is_outage ? outage_deadline_.EarlierOf(core_->NewDeadline()) : Deadline::Infinite();
    if (is_outage && next.has_wait && next.until.HasPassed() && !outage_deadline_.HasPassed()) {
      return std::vector<Record>();
    }
    RETURN_IF_ERROR(records.status());
    for (const Record& record : *records) {
      checkpoint_.Pass(record);
    }
    return records;
  });
}

absl::StatusOr<std::vector<Record>> Subscription::Next(Duration wait) {
  ASSIGN_OR_RETURN(std::vector<Record> records, of_one_.Next(wait));
  if (!records.empty()) {
    checkpoint_ = Checkpoint::After(records.back());
  }
  return records;
}

}  // namespace engine::inline libhalo
