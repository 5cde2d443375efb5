#include "engine/store/subscription.h"

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/row_damage.h"
#include "engine/store/call.h"
#include "engine/store/fetch.h"
#include "engine/store/table_image.h"
#include "engine/store/user_code.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kLongestWait = std::chrono::years(100);  // Longer ones overflow a deadline.
// A call with a `wait` gives the database this much longer to answer.
constexpr Duration kAnswerGrace = std::chrono::seconds(1);
// Calls that wait at the end of their streams catch up together, at multiples of this time.
constexpr Duration kSharedCatchUpInterval = std::chrono::milliseconds(5);
constexpr char kHistoryChangedMark[] = "halo/history-changed";

absl::Status HistoryChangedError(const Stream& stream, Checkpoint after) {
  absl::Status status = absl::AbortedError(
      absl::StrFormat("the history of %s has changed, or the checkpoint %s is of another stream",
                      stream.name(), after.ToString()));
  status.SetPayload(kHistoryChangedMark, absl::Cord());
  return status;
}

absl::Status ExplainGap(Journal& journal, const Stream& stream, Position missing,
                        Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, journal.Tails(deadline));
  const StreamTail& tail = *std::ranges::find(tails, stream.id(), &StreamTail::stream);
  const std::string record = absl::StrFormat("record %d of %s", Raw(missing), stream.name());
  if (missing < tail.floor.position) {
    return absl::OutOfRangeError("compaction has removed " + record +
                                 "; read the table, and subscribe from Reader::End");
  }
  return tail.position < missing ? absl::UnavailableError("the store now ends before " + record)
                                 : absl::DataLossError(record + " is missing");
}

// The audit has no TableImage to tell its histories apart, so its pages are not shared.
absl::StatusOr<std::vector<Record>> ReadRows(StoreCore& core, const View& view,
                                             const Stream& stream, Position after,
                                             Deadline deadline) {
  const Position end = view.Find(stream.id())->position;
  const std::uint64_t rows = std::min(Raw(end) - Raw(after), kSubscriptionPageRows);
  if (stream.definition().spec.chained) {
    return core.runtime().journal().ReadStream(stream.id(), Next(after), static_cast<int>(rows),
                                               deadline);
  }
  const std::uint64_t history =
      GUARD("library.page-of-history", false) ? 0 : TableImage::In(view, stream).rebuilds;
  return core.pages().Read({stream.id(), history, Next(after), rows}, end, deadline);
}

absl::StatusOr<std::vector<Record>> ReadPageOfOne(StoreCore& core, const View& view,
                                                  const Stream& stream, Checkpoint after,
                                                  Deadline deadline) {
  const StreamView& end = *view.Find(stream.id());
  if (end.position <= after.position()) {
    if (!GUARD("library.checkpoint-at-end", after == Checkpoint(end.position, end.digest))) {
      return HistoryChangedError(stream, after);
    }
    return std::vector<Record>();
  }
  Journal& journal = core.runtime().journal();
  ASSIGN_OR_RETURN(auto records, ReadRows(core, view, stream, after.position(), deadline));
  if (records.empty()) {
    return ExplainGap(journal, stream, Next(after.position()), deadline);
  }
  for (const Record& record : records) {
    if (!GUARD("library.no-gap", record.position == Next(after.position()))) {
      return ExplainGap(journal, stream, Next(after.position()), deadline);
    }
    if (!GUARD("library.page-checksum", record.checksum == RowChecksum(record))) {
      return Damage(record, "the checksum does not match the row");
    }
    const Digest expected = ChainDigest(after.digest(), record.checksum);
    if (!GUARD("library.checkpoint-digest", record.digest == expected)) {
      return &record == &records.front()
                 ? HistoryChangedError(stream, after)
                 : Damage(record, "the digest does not continue the rows before");
    }
    after = Checkpoint::After(record);
  }
  return records;
}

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
    if (has_wait) {
      request.deadline =
          request.deadline.EarlierOf(Deadline::After(until.Remaining() + kAnswerGrace));
    }
    // A subscriber that is behind this process needs no catch-up, unless its read fails.
    const StreamId first = streams[0].id();
    request.tries_last_view = streams.size() == 1 && after.Of(first).position() <
                                                         request.lane.Last()->Find(first)->position;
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
    core.AfterChange(streams, seen, latest, [*this, done = std::move(done)]() mutable {
      core.timers().is_stopped() ? done(StoppedError()) : Read(std::move(done));
    });
  }

  StoreCore& core;
  std::vector<Stream> streams;
  MergedCheckpoint after;
  Duration wait;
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

bool IsHistoryChanged(const absl::Status& status) {
  return status.GetPayload(kHistoryChangedMark).has_value();
}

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
  if (streams.size() == 1) {
    return ReadPageOfOne(core, view, streams[0], after.Of(streams[0].id()), deadline);
  }
  std::vector<Record> merged;
  // What follows a stream's page is unknown, so nothing after the end of that page can be given.
  std::map<StreamId, Position> cut_off;
  for (const Stream& stream : streams) {
    ASSIGN_OR_RETURN(std::vector<Record> page,
                     ReadPageOfOne(core, view, stream, after.Of(stream.id()), deadline));
    const StreamView& end = *view.Find(stream.id());
    if (!page.empty() &&
        GUARD_AGAINST("library.merge-horizon", page.back().position < end.position)) {
      cut_off[stream.id()] = page.back().position;
    } else if (!page.empty() && page.back().position == end.position &&
               page.back().digest != end.digest) {
      return absl::UnavailableError("the store's history changed while its records were read");
    }
    std::ranges::move(page, std::back_inserter(merged));
  }
  if (GUARD_AGAINST("library.merge-order", true)) {
    std::ranges::stable_sort(merged, {}, &Record::tx);
  }
  const auto last = std::ranges::find_if(merged, [&cut_off](const Record& record) {
    const auto found = cut_off.find(record.stream);
    return found != cut_off.end() && found->second == record.position;
  });
  const auto known = static_cast<std::uint64_t>(last - merged.begin()) + 1;
  merged.resize(std::min<std::uint64_t>({merged.size(), known, kSubscriptionPageRows}));
  return merged;
}

Subscription Store::Subscribe(const Stream& stream, Checkpoint after) {
  return {Subscribe(std::vector{stream}, CheckpointOfOne(stream, after)), after};
}

MergedSubscription Store::Subscribe(std::vector<Stream> streams, MergedCheckpoint after) {
  return {core_, std::move(streams), std::move(after)};
}

void Store::NextAsync(const Stream& stream, Checkpoint after, Duration wait, NextPage::Done done) {
  NextAsync(std::vector{stream}, CheckpointOfOne(stream, after), wait, std::move(done));
}

void Store::NextAsync(std::vector<Stream> streams, MergedCheckpoint after, Duration wait,
                      NextPage::Done done) {
  core_->callbacks().Run<std::vector<Record>>(
      CheckNext(*core_, streams, after), std::move(done), [&](NextPage::Done end) {
        NextPage{*core_, std::move(streams), std::move(after), wait}.Start(std::move(end));
      });
}

absl::StatusOr<std::vector<Record>> MergedSubscription::Next(Duration wait) {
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
}

absl::StatusOr<std::vector<Record>> Subscription::Next(Duration wait) {
  ASSIGN_OR_RETURN(std::vector<Record> records, of_one_.Next(wait));
  if (!records.empty()) {
    checkpoint_ = Checkpoint::After(records.back());
  }
  return records;
}

}  // namespace engine::inline libhalo
