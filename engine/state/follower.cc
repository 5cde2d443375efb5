#include "engine/state/follower.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/status_message.h"
#include "engine/state/followed_stream.h"

namespace engine::inline libhalo {

Follower::Follower(std::vector<std::unique_ptr<Projection>> projections)
    : streams_(FollowedStream::Of(std::move(projections))) {
  MutexLock lock(door_);
  Publish();
}

Follower::~Follower() = default;

ViewPtr Follower::view() const {
  return publisher_.view();
}

ViewPtr Follower::ViewForWriters() const {
  return publisher_.ViewForWriters();
}

std::string Follower::StreamName(StreamId stream) const {
  return publisher_.StreamName(stream);
}

void Follower::SetObserver(Observer observer, ViewObserver view_observer) {
  MutexLock lock(door_);
  observer_ = std::move(observer);
  publisher_.SetObserver(std::move(view_observer));
}

void Follower::KeepLostHistory(Keeper keep, std::vector<StreamId> withheld) {
  MutexLock lock(door_);
  keep_ = std::move(keep);
  publisher_.SetStreamsToWithhold(std::move(withheld));
}

void Follower::Withhold() {
  MutexLock lock(door_);
  publisher_.Withhold();
  Publish();
}

void Follower::Release() {
  MutexLock lock(door_);
  publisher_.Release();
  Publish();
}

void Follower::SetStoreCheck(StoreCheck check) {
  MutexLock lock(door_);
  publisher_.SetStoreCheck(std::move(check));
  Publish();
}

void Follower::CheckStoreAgain() {
  MutexLock lock(door_);
  Publish();
}

bool Follower::Deliver(const News& news) {
  return Deliver(news, Publishes::kNow);
}

// Every page ends with a whole transaction, so another thread may publish between two of them.
absl::StatusOr<std::uint64_t> Follower::FoldBacklog(Journal& journal, Deadline deadline) {
  // A view costs a copy of every changed node, but observers keep rows until the next one.
  constexpr std::size_t kUnpublishedBytes = 4 * kNewsPageBytes;
  std::uint64_t rows = 0;
  std::size_t bytes = 0;
  const auto fold = [&](const News& page) {
    bytes += CostOf(page.rows);
    const bool is_due = bytes >= kUnpublishedBytes;
    if (!Deliver(page, is_due ? Publishes::kNow : Publishes::kLater)) {
      return absl::CancelledError("the history has to be confirmed first");
    }
    rows += page.rows.size();
    bytes = is_due ? 0 : bytes;
    return absl::OkStatus();
  };
  const absl::Status status = journal.ReadBacklog(cursors(), fold, deadline);
  MutexLock lock(door_);
  if (!GUARD("follower.backlog-published", bytes == 0)) {
    Publish();
  }
  if (!status.ok() && !absl::IsCancelled(status)) {
    return status;
  }
  return rows;
}

bool Follower::Deliver(const News& news, Publishes publishes) {
  std::function<void()> on_rebuild;
  bool believed = false;
  {
    MutexLock lock(door_);
    const std::uint64_t rebuilds = rebuilds_;
    believed = Take(news, publishes);
    on_rebuild = rebuilds == rebuilds_ ? std::function<void()>() : on_rebuild_;
  }
  if (on_rebuild) {
    on_rebuild();
  }
  return believed;
}

bool Follower::Confirm(const News& news) {
  return GUARD("follower.confirm-nothing-new", news.rows.empty()) && TakeIfFree(news);
}

bool Follower::DeliverIfQuick(const News& news) {
  // This much takes a few milliseconds at most.
  constexpr std::size_t kQuickRows = 128;
  constexpr std::size_t kQuickBytes = std::size_t{256} << 10;
  return GUARD("follower.only-quick",
               news.rows.size() <= kQuickRows && CostOf(news.rows) <= kQuickBytes) &&
         TakeIfFree(news);
}

bool Follower::TakeIfFree(const News& news) {
  if (!news.complete || !news.compacted.empty() || !door_.TryLock()) {
    return false;
  }
  const bool believed = Take(news, Publishes::kNow);
  door_.Unlock();
  return believed;
}

// Streams that stand below their floor: what would bring them on is gone.
std::vector<StreamId> Follower::BelowFloor(const News& news) {
  std::vector<StreamId> below;
  for (const StreamId stream : news.compacted) {
    const auto after = std::ranges::find(news.after, stream, &StreamCursor::stream);
    const FollowedStream* const followed = FindFollowed(streams_, stream);
    if (followed != nullptr && followed->IsRead() && after != news.after.end() &&
        followed->cursor.position <= after->position) {
      below.push_back(stream);
    }
  }
  return below;
}

bool Follower::Take(const News& news, Publishes publishes) {
  // Every history begins with nothing.
  const bool is_empty = std::ranges::none_of(streams_, [](const FollowedStream& followed) {
    return followed.cursor.position != Position::kBeforeFirst;
  });
  if (is_empty) {
    origin_ = news.origin;
  }
  // An answer of a life that is over, or of one whose history was not compared yet.
  if (!GUARD("follower.origin", !judges_origin_ || origin_ == news.origin)) {
    return false;
  }
  if (const std::vector<StreamId> below = BelowFloor(news);
      !GUARD("follower.below-floor", below.empty())) {
    Forget(below, absl::UnavailableError("it was compacted past this replica's position"));
  }
  bool changed = false;
  auto row = news.rows.begin();
  for (const StreamCursor& after : news.after) {
    const auto end = std::find_if(
        row, news.rows.end(), [&](const Record& record) { return record.stream != after.stream; });
    FollowedStream* followed = FindFollowed(streams_, after.stream);
    if (followed == nullptr || after.position > followed->cursor.position) {
      row = end;  // Not ours, or a hole that the next catch-up fills.
      continue;
    }
    for (; row != end; ++row) {
      if (followed->Fold(*row) && observer_) {
        observer_(*row);
      }
    }
    changed = changed || followed->changed;
  }
  changed = ShowRefolded(news) || changed;
  if (changed && publishes == Publishes::kNow) {
    Publish();
  }
  return true;
}

// Refolded streams are shown again with the first news after which every stream is where that news
// ends: then all of them are at one cut.
bool Follower::ShowRefolded(const News& news) {
  const auto is_refolded = [](const FollowedStream& followed) {
    return followed.rebuilding == Rebuilding::kRefolded;
  };
  if (!news.complete || std::ranges::none_of(streams_, is_refolded)) {
    return false;
  }
  for (const FollowedStream& followed : streams_) {
    if (!followed.IsRead()) {
      continue;
    }
    const StreamId stream = followed.cursor.stream;
    const auto after = std::ranges::find(news.after, stream, &StreamCursor::stream);
    if (after == news.after.end()) {
      return false;
    }
    const auto newest = std::find_if(news.rows.rbegin(), news.rows.rend(),
                                     [&](const Record& row) { return row.stream == stream; });
    const Position end = newest == news.rows.rend() ? after->position : newest->position;
    if (!GUARD("follower.one-cut", end == followed.cursor.position)) {
      return false;
    }
  }
  for (FollowedStream& followed : streams_) {
    if (is_refolded(followed)) {
      followed.rebuilding = Rebuilding::kNo;
      followed.health = absl::OkStatus();
      Log(Severity::kInfo, "stream rebuilt",
          {{"stream", StreamName(followed.cursor.stream)},
           {"position", Raw(followed.cursor.position)}});
    }
  }
  return true;
}

bool Follower::Adopt(const Origin& origin, const Cursors& compared,
                     std::span<const StreamId> differing) {
  std::function<void()> on_rebuild;
  {
    MutexLock lock(door_);
    Cursors now;
    for (const FollowedStream& followed : streams_) {
      if (followed.IsRead()) {
        now.push_back(followed.cursor);
      }
    }
    if (!GUARD("follower.adopt-what-was-compared", now == compared)) {
      return false;
    }
    judges_origin_ = true;
    if (!differing.empty()) {
      ForgetDiverged(differing);  // First, so that no view has lost rows under the new origin.
      on_rebuild = on_rebuild_;
    }
    origin_ = origin;
    if (view()->origin != origin) {
      Publish();
    }
  }
  if (on_rebuild) {
    on_rebuild();
  }
  return true;
}

void Follower::Doubt() {
  MutexLock lock(door_);
  judges_origin_ = true;
  origin_.reset();
}

void Follower::Rebuild(std::span<const StreamId> streams, const absl::Status& why,
                       Distrusts distrusts) {
  std::function<void()> on_rebuild;
  {
    MutexLock lock(door_);
    Forget(streams, why);
    for (FollowedStream& followed : streams_) {
      followed.needs_all_rows |= distrusts == Distrusts::kSkippedRows &&
                                 std::ranges::count(streams, followed.cursor.stream) > 0;
    }
    on_rebuild = on_rebuild_;
  }
  if (on_rebuild) {
    on_rebuild();
  }
}

void Follower::RebuildDiverged(std::span<const StreamId> streams) {
  std::function<void()> on_rebuild;
  {
    MutexLock lock(door_);
    ForgetDiverged(streams);
    on_rebuild = on_rebuild_;
  }
  if (on_rebuild) {
    on_rebuild();
  }
}

void Follower::SetOnRebuild(std::function<void()> on_rebuild) {
  MutexLock lock(door_);
  on_rebuild_ = std::move(on_rebuild);
}

void Follower::Forget(std::span<const StreamId> streams, const absl::Status& why) {
  for (const StreamId stream : streams) {
    FollowedStream* const followed = FindFollowed(streams_, stream);
    if (followed == nullptr) {
      continue;
    }
    FollowedStream empty;
    empty.projection = std::move(followed->projection);
    empty.name = followed->name;
    empty.fold_version = followed->fold_version;
    empty.image = std::move(followed->image);
    empty.changed = empty.projection != nullptr;
    if (empty.changed) {
      empty.projection->Reset();
    }
    empty.cursor.stream = stream;
    empty.rebuilding = Rebuilding::kForgotten;
    empty.health = WithReason(Reason::kRebuilding,
                              absl::UnavailableError(absl::StrFormat(
                                  "stream %d is being rebuilt: %s", Raw(stream), MessageOf(why))));
    empty.health = WithReasonOf(why, empty.health);
    *followed = std::move(empty);
  }
  ++rebuilds_;
  Publish();
}

void Follower::ForgetDiverged(std::span<const StreamId> streams) {
  if (!GUARD("follower.keeps-lost", keep_ == nullptr)) {
    Publish();  // Rows of a backlog may be folded and in no view yet.
    const ViewPtr dropped = publisher_.ViewForWriters();
    publisher_.WithholdForLostHistory(*dropped);
    keep_(dropped);
  }
  Forget(streams, absl::UnavailableError("the history in the store has diverged"));
}

void Follower::Publish() {
  View view;
  view.origin = origin_;
  view.published = SystemClock().SinceBoot();
  for (FollowedStream& followed : streams_) {
    if (followed.changed) {
      // A stopped stream keeps its last good image: Apply left the state as it was.
      followed.image = followed.projection->Publish();
      followed.changed = false;
    }
    view.streams.push_back({followed.cursor.stream, followed.cursor.position,
                            followed.cursor.digest, followed.tx, followed.at, followed.fold_version,
                            followed.health, followed.rebuilding, followed.image,
                            followed.has_skipped_rows, followed.is_partial});
    if (followed.tx >= view.tx) {
      view.tx = followed.tx;
      view.at = followed.at;
    }
  }
  publisher_.Publish(std::move(view));
}

}  // namespace engine::inline libhalo
