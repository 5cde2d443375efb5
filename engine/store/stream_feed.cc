#include "engine/store/stream_feed.h"

#include <absl/strings/str_format.h>

#include "engine/backend/row_damage.h"
#include "engine/base/guard.h"
#include "engine/tables/table_image.h"

namespace engine::inline libhalo {

absl::StatusOr<const Record*> StreamFeed::Peek(Deadline deadline) {
  if (end_.position <= after_.position()) {
    if (!GUARD("library.checkpoint-at-end", after_ == Checkpoint(end_.position, end_.digest))) {
      return HistoryChangedError();
    }
    return nullptr;
  }
  if (rest_.empty()) {
    RETURN_IF_ERROR(TurnPage(deadline));
  }
  if (absl::Status status = CheckNext(deadline); !status.ok()) {
    page_->is_used_up = true;
    return status;
  }
  return &rest_.front();
}

Record StreamFeed::Take() {
  const Record& record = rest_.front();
  after_ = Checkpoint::After(record);
  rest_ = rest_.subspan(1);
  has_taken_ = true;
  if (rest_.empty()) {
    page_->is_used_up = true;
  }
  return record;
}

absl::Status StreamFeed::TurnPage(Deadline deadline) {
  ASSIGN_OR_RETURN(page_, ReadNextPage(deadline));
  rest_ = page_->From(Next(after_.position()));
  const std::span<const Record> last = page_->From(end_.position);
  if (last.empty() || last[0].position != end_.position || last[0].digest == end_.digest) {
    return absl::OkStatus();
  }
  // The page is not of the view's history, unless one of its rows is at fault.
  page_->is_used_up = true;
  for (; !rest_.empty(); Take()) {
    RETURN_IF_ERROR(CheckNext(deadline));
  }
  return absl::UnavailableError("the store's history changed while its records were read");
}

absl::StatusOr<JournalPagePtr> StreamFeed::ReadNextPage(Deadline deadline) const {
  const Position from = Next(after_.position());
  if (!stream_.definition().spec.chained) {
    const TableImage& image = TableImage::In(view_, stream_);
    // A start that has skipped rows does not know whether a purge among them is still under way.
    const bool may_be_purged = end_.has_skipped_rows && !stream_.definition().holds_events;
    const Tx purged = std::max(image.purged, may_be_purged ? Next(core_.tx_at_start()) : Tx());
    return core_.pages().Read({stream_.id(), from, end_.position, image.rebuilds, purged, streams_},
                              deadline);
  }
  // The audit has no TableImage to tell its histories apart, so its pages are not shared.
  auto page = std::make_shared<JournalPage>();
  const auto rows =
      static_cast<int>(std::min(Raw(end_.position) - Raw(from) + 1, kSubscriptionPageRows));
  ASSIGN_OR_RETURN(page->records,
                   core_.runtime().journal().ReadStream(stream_.id(), from, rows, deadline));
  return page;
}

absl::Status StreamFeed::CheckNext(Deadline deadline) const {
  if (rest_.empty() || !GUARD("library.no-gap", rest_[0].position == Next(after_.position()))) {
    return ExplainGap(deadline);
  }
  const Record& record = rest_[0];
  if (!GUARD("library.page-checksum", record.checksum == RowChecksum(record))) {
    return Damage(record, "the checksum does not match the row");
  }
  const Digest expected = ChainDigest(after_.digest(), record);
  if (!GUARD("library.checkpoint-digest", record.digest == expected)) {
    return has_taken_ ? Damage(record, "the digest does not continue the rows before")
                      : HistoryChangedError();
  }
  return absl::OkStatus();
}

absl::Status StreamFeed::ExplainGap(Deadline deadline) const {
  ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, core_.runtime().journal().Tails(deadline));
  const StreamTail& tail = *std::ranges::find(tails, stream_.id(), &StreamTail::stream);
  const Position missing = Next(after_.position());
  const std::string record = absl::StrFormat("record %d of %s", Raw(missing), stream_.name());
  if (missing < tail.floor.position) {
    return absl::OutOfRangeError("compaction has removed " + record +
                                 "; read the table, and subscribe from Reader::End");
  }
  return tail.position < missing ? absl::UnavailableError("the store now ends before " + record)
                                 : absl::DataLossError(record + " is missing");
}

absl::Status StreamFeed::HistoryChangedError() const {
  return MarkedAsHistoryChanged(
      absl::StrFormat("the history of %s has changed, or the checkpoint %s is of another stream",
                      stream_.name(), after_.ToString()));
}

}  // namespace engine::inline libhalo
