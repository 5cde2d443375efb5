#include "engine/store/stream_feed.h"

#include <absl/strings/str_format.h>

#include "engine/tables/table_image.h"

namespace engine::inline libhalo {

StreamFeed::StreamFeed(StoreCore& core, const View& view, const Stream& stream, Checkpoint after,
                       std::size_t streams)
    : core_(core),
      view_(view),
      stream_(stream),
      end_(*view.Find(stream.id())),
      streams_(streams),
      after_(after),
      walk_(core.runtime().journal(),
            {.stream = stream.id(),
             .after = {after.position(), after.digest()},
             .last = {end_.position, end_.digest},
             .pages = [this](Position from, Deadline until) { return ReadPage(from, until); },
             .page_rows = kSubscriptionPageRows}) {}

absl::StatusOr<const Record*> StreamFeed::Peek(Deadline deadline) {
  absl::StatusOr<const Record*> next = walk_.Peek(deadline);
  if (next.ok()) {
    return next;
  }
  UseUpPage();
  return ErrorForSubscriber(next.status(), deadline);
}

const Record& StreamFeed::Take() {
  const Record& record = walk_.Take();
  if (walk_.needs_page()) {
    UseUpPage();
  }
  return record;
}

void StreamFeed::UseUpPage() const {
  if (page_ != nullptr) {
    page_->is_used_up = true;
  }
}

absl::StatusOr<std::span<const Record>> StreamFeed::ReadPage(Position from, Deadline deadline) {
  // The audit has no TableImage to tell its histories apart, so its pages are not shared.
  if (stream_.definition().spec.chained) {
    return std::span<const Record>();
  }
  const TableImage& image = TableImage::In(view_, stream_);
  // A start that has skipped rows does not know whether a purge among them is still under way.
  const bool may_be_purged = end_.has_skipped_rows && !stream_.definition().holds_events;
  const Tx purged = std::max(image.purged, may_be_purged ? Next(core_.tx_at_start()) : Tx());
  const PageRequest request{stream_.id(), from, end_.position, image.rebuilds, purged, streams_};
  page_ = core_.recent_rows().Read(request, end_.digest);
  if (page_ == nullptr) {
    ASSIGN_OR_RETURN(page_, core_.pages().Read(request, deadline));
  }
  return page_->From(from);
}

absl::Status StreamFeed::ErrorForSubscriber(const absl::Status& status, Deadline deadline) const {
  if (absl::IsOutOfRange(status)) {
    return absl::OutOfRangeError(absl::StrFormat(
        "compaction has removed record %d of %s; read the table, and subscribe from Reader::End",
        Raw(walk_.cursor().position) + 1, stream_.name()));
  }
  if (!IsHistoryChanged(status)) {
    return status;
  }
  // If only the view or a page is of a lost history, the subscriber goes on with its next attempt.
  if (after_.position() < end_.position) {
    ASSIGN_OR_RETURN(const bool has_checkpoint,
                     HasCursor(core_.runtime().journal(),
                               {stream_.id(), after_.position(), after_.digest()}, deadline));
    if (has_checkpoint) {
      return absl::UnavailableError("the store's history changed while its records were read");
    }
  }
  return MarkedAsHistoryChanged(
      absl::StrFormat("the history of %s has changed, or the checkpoint %s is of another stream",
                      stream_.name(), after_.ToString()));
}

}  // namespace engine::inline libhalo
