#include "api/feed/watch_stream.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "api/feed/renewal_events.h"
#include "api/feed/watch_event.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "projections/statuses/renewal.h"

namespace api {
namespace {

// What is handed over at once, a record more or less.
constexpr std::size_t kPieceBytes = std::size_t{64} << 10;
// Of records that are passed over, too.
constexpr int kPieceRows = 1000;
// A filter gets this much of the records in memory at once.
constexpr std::size_t kGatherBytes = std::size_t{1} << 20;
constexpr std::size_t kGatherRows = 128;
constexpr engine::Duration kReadTimeout = std::chrono::seconds(10);
// After a read that brought nothing, or failed.
constexpr engine::Duration kReadPause = std::chrono::seconds(1);

absl::StatusOr<std::vector<BacklogRow>> ReadRows(Feed& feed, const engine::Cursors& after,
                                                 bool with_states) {
  const engine::Deadline deadline = engine::Deadline::After(kReadTimeout);
  const std::uint64_t history = feed.store().recent().generation();
  ASSIGN_OR_RETURN(auto rows, feed.backlogs().ReadRows(after, with_states, history, deadline));
  RETURN_IF_ERROR(ReadRenewed(feed.store(), feed.backlogs(), rows, deadline));
  return rows;
}

}  // namespace

WatchStream::WatchStream(Feed& feed, Feed::PlacePtr place, HistoryCursor from, Audience audience)
    : feed_(feed),
      place_(std::move(place)),
      audience_(std::move(audience)),
      within_(from.before_renewal ? std::optional(from) : std::nullopt),
      cursor_(BeforeOpenRenewal(std::move(from))),
      generation_(feed.store().recent().generation()) {}

WatchStream::~WatchStream() {
  if (subscription_ != 0) {
    feed_.store().recent().Unsubscribe(subscription_);
  }
}

void WatchStream::Start(std::function<void()> wake) {
  wake_ = std::move(wake);
  subscription_ = feed_.store().recent().Subscribe(wake_);
}

BodySource::Piece WatchStream::Next() {
  const engine::Duration now = engine::SystemClock().SinceBoot();
  Piece piece;
  if (!std::exchange(has_begun_, true)) {
    piece.bytes += "retry: 1000\n";
    AppendId(piece.bytes);
    piece.bytes += '\n';
    asked_at_ = now;
    heartbeat_at_ = now + feed_.options().heartbeat;
  }
  if (!has_ended_) {
    FillIfAdmitted(now, piece.bytes);
  }
  if (piece.bytes.empty() && now >= heartbeat_at_) {
    piece.bytes += ": nothing new\n";
    if (!is_id_sent_) {
      AppendId(piece.bytes);
    }
    piece.bytes += '\n';
  }
  if (!piece.bytes.empty()) {
    heartbeat_at_ = now + feed_.options().heartbeat;
  }
  asked_at_ = now;
  piece.is_last = has_ended_;
  return piece;
}

// While no other watch waits for its place, a client that is merely slow needs no second read.
void WatchStream::Pause() {
  const bool is_wanted = feed_.line(audience_.filter != nullptr).HasWaiting();
  std::optional<absl::StatusOr<Batch>> read;
  {
    engine::MutexLock lock(mutex_);
    if (read_ && read_->ok() && (is_wanted || (*read_)->place == nullptr)) {
      read.swap(read_);
      is_reading_ = false;
    }
  }
  if (is_wanted || read_place_ == nullptr) {
    DropBacklog();
  }
}

// The cursor stands before these rows, so the watch can get them again.
void WatchStream::DropBacklog() {
  backlog_.clear();
  read_place_.reset();
}

// The check comes last, so its view has every revocation that was committed before these records.
void WatchStream::FillIfAdmitted(engine::Duration now, std::string& out) {
  if (!audience_.is_admitted) {
    return Fill(now, out);
  }
  const std::size_t size = out.size();
  const std::pair sent(cursor_, within_);
  Fill(now, out);
  if (!GUARD("watch.revoked", audience_.is_admitted(feed_.store().main().Last()))) {
    out.resize(size);
    std::tie(cursor_, within_) = sent;
    Finish("expired", "the session or token has ended; resume from the last id with a new one",
           out);
  }
}

void WatchStream::Fill(engine::Duration now, std::string& out) {
  if (is_ending_) {
    return Finish("end", "the server is shutting down", out);
  }
  if (!GUARD("watch.expired", !audience_.until.HasPassed())) {
    return Finish("expired", "the token has expired; resume from the last id with a new token",
                  out);
  }
  TakeBacklog(now, out);
  for (int rows = 0; !has_ended_ && out.size() < kPieceBytes; ++rows) {
    if (rows == kPieceRows) {
      return wake_();  // Others have their turn meanwhile.
    }
    if (!backlog_.empty()) {
      const bool needs_verdict = audience_.filter != nullptr && !backlog_.front().verdict;
      if ((audience_.has_session || needs_verdict) &&
          backlog_.front().record.tx > feed_.store().main().Last()->tx) {
        return DropBacklog();  // The next view wakes the watch.
      }
      if (needs_verdict) {
        return SiftLater();
      }
      const BacklogRow row = std::move(backlog_.front());
      backlog_.pop_front();
      if (backlog_.empty()) {
        read_place_.reset();
      }
      Pass(row, out);
    } else if (!Follow(now, out)) {
      return;
    }
  }
}

// Goes on by what is in memory. False: there is nothing (yet).
bool WatchStream::Follow(engine::Duration now, std::string& out) {
  if (is_reading_) {
    return false;
  }
  Recent& recent = feed_.store().recent();
  if (generation_ != recent.generation()) {
    ReadBacklogLater(now);
    return false;
  }
  const Recent::Step step = recent.Next(cursor_.streams);
  switch (step.reach) {
    case Recent::Reach::kRecord:
      is_live_ = true;
      if (TakeRecent(step.record, out)) {
        return true;
      }
      ReadBacklogLater(now);
      return false;
    case Recent::Reach::kUpToDate:
      is_live_ = true;
      return false;
    case Recent::Reach::kRebuilt:
      return false;
    case Recent::Reach::kBehind:
      break;
  }
  const bool is_slow = is_live_ && now - asked_at_ > feed_.options().patience;
  if (!GUARD("watch.slow", !is_slow)) {
    feed_.counters().cut_off.fetch_add(1);
    Finish("cut-off", "the client is too slow; resume from the last id", out);
    return false;
  }
  ReadBacklogLater(now);
  return false;
}

void WatchStream::ReadBacklogLater(engine::Duration now) {
  if (now < read_again_at_) {
    return;
  }
  is_reading_ = true;
  is_sifting_ = false;
  generation_ = feed_.store().recent().generation();
  feed_.line(audience_.filter != nullptr)
      .Join({audience_.tenant_name, weak_from_this(),
             std::bind_front(&WatchStream::ReadOnWorker, this, cursor_.streams)});
}

// Any thread may call this.
void WatchStream::ReadOnWorker(const engine::Cursors& after, Feed::PlacePtr place) {
  feed_.counters().reads.fetch_add(1);
  auto read = [self = shared_from_this(), place = std::move(place), after]() mutable {
    auto rows = ReadRows(self->feed_, after, static_cast<bool>(self->audience_.sees));
    self->HandBack(rows.ok() ? absl::StatusOr<Batch>(Batch{*std::move(rows), std::move(place)})
                             : rows.status());
  };
  const Work sort = GUARD("watch.apart", false) ? Work::kShort : Work::kLong;
  if (!feed_.workers().Run(std::move(read), sort, audience_.tenant_name)) {
    HandBack(absl::ResourceExhaustedError("the workers' queue is full"));
  }
}

// Returns false if `next` renews a record that only the journal has.
bool WatchStream::TakeRecent(const RecentPtr& next, std::string& out) {
  if (audience_.filter != nullptr) {
    Gather(next);
    return !backlog_.empty();
  }
  const std::optional<BacklogRow> row = RowFromMemory(feed_.store(), next);
  if (row) {
    Pass(*row, out);
  }
  return row.has_value();
}

// Queues `next` and the records in memory that follow it.
void WatchStream::Gather(RecentPtr next) {
  engine::Cursors at = cursor_.streams;
  for (std::size_t bytes = 0;
       next != nullptr && bytes < kGatherBytes && backlog_.size() < kGatherRows;) {
    const engine::Record& record = next->record;
    std::optional<BacklogRow> row = RowFromMemory(feed_.store(), next);
    if (!row) {
      return;
    }
    bytes += record.payload.size() + row->renewed.report.size() + row->renewed.conditions.size();
    std::ranges::find(at, record.stream, &engine::StreamCursor::stream)->position = record.position;
    backlog_.push_back(*std::move(row));
    next = feed_.store().recent().Next(at).record;
  }
}

// If the filter fails, cannot run or judges no row in its turn, the rows are dropped and read again
// from the cursor. So a filter that must first index much of the journal keeps no place meanwhile.
void WatchStream::SiftLater() {
  Batch batch{{std::make_move_iterator(backlog_.begin()), std::make_move_iterator(backlog_.end())},
              std::move(read_place_)};
  DropBacklog();
  is_reading_ = audience_.filter->thread().Run(
      [weak = weak_from_this(), batch = std::move(batch), from = cursor_.streams]() mutable {
        if (const auto self = weak.lock()) {
          const absl::Status status = self->audience_.filter->Sift(from, batch.rows);
          self->HandBack(status.ok() ? absl::StatusOr<Batch>(std::move(batch)) : status);
        }
      },
      audience_.tenant_name);
  is_sifting_ = is_reading_;
}

void WatchStream::HandBack(absl::StatusOr<Batch> batch) {
  {
    engine::MutexLock lock(mutex_);
    read_ = std::move(batch);
  }
  wake_();
}

void WatchStream::Pass(const BacklogRow& row, std::string& out) {
  const engine::Record& record = row.record;
  if (record.stream == schemas::kStatusesStream && projections::StatusKey(record.key).is_renewal) {
    return PassRenewal(row, out);
  }
  if (Advance(record, out) && (row.verdict ? row.verdict->is_sent : Sees(record, row.before))) {
    const auto make = [this](const engine::Record& one) { return TextOf(one); };
    Show(record, row.recent != nullptr ? std::string_view(row.recent->Text(make)) : TextOf(record),
         row.verdict ? row.verdict->members : std::string_view(), out);
  }
}

// The tombstone of a renewal renews nothing, so it has no event.
void WatchStream::PassRenewal(const BacklogRow& row, std::string& out) {
  const engine::Digest before =
      std::ranges::find(cursor_.streams, row.record.stream, &engine::StreamCursor::stream)->digest;
  if (!Advance(row.record, out)) {
    return;
  }
  const bool was_report_sent = std::exchange(within_, std::nullopt).has_value();
  const FilterVerdict unfiltered{.is_sent = Sees(row.record, row.before)};
  const FilterVerdict& report = row.verdict ? *row.verdict : unfiltered;
  const FilterVerdict& conditions = row.verdict ? row.conditions_verdict : unfiltered;
  if (!projections::IsRenewal(row.record) || (!report.is_sent && !conditions.is_sent)) {
    return;
  }
  const auto texts =
      feed_.renewal_events().Of(row, feed_.store().journal().catalogue(), feed_.kinds()->registry);
  const bool sends_conditions = conditions.is_sent && !texts->conditions.empty();
  if (report.is_sent && !texts->report.empty() && GUARD("watch.report-once", !was_report_sent)) {
    cursor_.before_renewal = sends_conditions ? std::optional(before) : std::nullopt;
    Show(row.record, texts->report, report.members, out);
    cursor_.before_renewal.reset();
  }
  if (sends_conditions) {
    Show(row.record, texts->conditions, conditions.members, out);
  }
}

void WatchStream::TakeBacklog(engine::Duration now, std::string& out) {
  std::optional<absl::StatusOr<Batch>> read;
  {
    engine::MutexLock lock(mutex_);
    read.swap(read_);
  }
  if (!read) {
    return;
  }
  is_reading_ = false;
  if (read->ok()) {
    std::vector<BacklogRow>& rows = (*read)->rows;
    if (rows.empty()) {
      read_again_at_ = now + kReadPause;
    } else if (!is_sifting_ || rows.front().verdict) {
      std::ranges::move(rows, std::back_inserter(backlog_));
      read_place_ = std::move((*read)->place);
    }
    return;
  }
  const absl::Status& why = read->status();
  engine::Log(engine::Severity::kWarning, "a watch could not read the journal",
              {{"reason", why.ToString()}});
  if (IsHistoryGone(why)) {
    feed_.counters().gone.fetch_add(1);
    Finish("gone", "the history after the last id is gone: read the state again", out);
  } else if (absl::IsDataLoss(why)) {
    Finish("damaged", "the stored history is damaged; `halo journal verify` says where", out);
  } else {
    read_again_at_ = now + kReadPause;
    generation_ = ~std::uint64_t{0};  // It has still to be compared.
  }
}

// Whichever way a record came: it has to be the next one of its stream, and of its history.
bool WatchStream::Advance(const engine::Record& record, std::string& out) {
  const auto at = std::ranges::find(cursor_.streams, record.stream, &engine::StreamCursor::stream);
  const bool follows = record.position == engine::Next(at->position) &&
                       record.digest == engine::ChainDigest(at->digest, record);
  // A client that has had the first event of a renewal must get the second one of the same row.
  const bool is_other_row =
      within_ && record.stream == schemas::kStatusesStream &&
      std::ranges::count(within_->streams, record.digest, &engine::StreamCursor::digest) == 0;
  if (!GUARD("watch.chain", follows && !is_other_row)) {
    feed_.counters().gone.fetch_add(1);
    Finish("gone", "the history after the last id is gone: read the state again", out);
    return false;
  }
  at->position = record.position;
  at->digest = record.digest;
  cursor_.tx = std::max(cursor_.tx, record.tx);
  is_id_sent_ = false;
  return true;
}

bool WatchStream::Sees(const engine::Record& record, const engine::Payload& before) const {
  return !audience_.sees || audience_.sees(record, before);
}

void WatchStream::Show(const engine::Record& record, std::string_view text,
                       std::string_view more_members, std::string& out) {
  AppendId(out);
  out += "data: {";
  if (audience_.is_admin) {
    AppendPlace(record, out);
  }
  out += text;
  out += more_members;
  out += "}\n\n";
  feed_.counters().events.fetch_add(1, std::memory_order_relaxed);
}

std::string WatchStream::TextOf(const engine::Record& record) const {
  return EventText(record, feed_.store().journal().catalogue(), feed_.kinds()->registry);
}

void WatchStream::AppendId(std::string& out) {
  out += "id: ";
  feed_.ids().Append(within_ ? *within_ : cursor_, out);
  out += '\n';
  is_id_sent_ = true;
}

void WatchStream::Finish(std::string_view event, std::string_view reason, std::string& out) {
  has_ended_ = true;
  DropBacklog();
  AppendId(out);
  out += "event: ";
  out += event;
  out += "\ndata: {\"reason\":\"";
  out += reason;
  out += "\"}\n\n";
}

}  // namespace api
