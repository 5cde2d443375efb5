#include "api/cli/store/stream_place.h"

#include <algorithm>
#include <charconv>

#include <absl/strings/str_format.h>

#include "api/cli/core/terminal.h"
#include "api/cli/store/print.h"
#include "engine/backend/floor_scan.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::cli {

absl::StatusOr<RecordRange> RecordRange::Parse(const std::optional<std::string>& from,
                                               std::optional<std::uint64_t> to) {
  RecordRange range{.last = to};
  if (from.has_value()) {
    const std::string_view text = engine::Trim(*from, " \t\r\n");
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), range.first);
    if (const auto checkpoint = engine::Checkpoint::Parse(text); checkpoint.ok()) {
      range.after = *checkpoint;
      range.first = Raw(checkpoint->position()) + 1;
    } else if (error != std::errc() || end != text.data() + text.size()) {
      return absl::InvalidArgumentError(
          "--from takes a position or a checkpoint, such as 42 or 42-00c0ffee00c0ffee");
    }
  }
  if (to.has_value() && *to < range.first) {
    return absl::InvalidArgumentError(
        absl::StrFormat("--to %d lies before --from %d", *to, range.first));
  }
  range.first = std::max<std::uint64_t>(range.first, 1);
  return range;
}

absl::Status RecordRange::CheckBeginsBy(engine::Position end) const {
  if (after.has_value() || first <= Raw(end) + 1) {
    return absl::OkStatus();
  }
  return absl::OutOfRangeError(absl::StrFormat(
      "--from %d lies beyond the end, which is at position %d; the store may have been restored",
      first, Raw(end)));
}

StreamPlace::StreamPlace(std::string stream, const RecordRange& range)
    : stream_(std::move(stream)),
      range_(range),
      after_(range.after ? BoundAt(*range.after)
                         : engine::WalkBound{engine::Position{range.first - 1}}) {}

absl::Status StreamPlace::TakeEnd(engine::Checkpoint end) {
  end_ = end.position();
  end_digest_ = end.digest();
  if (end_ == after_.position && !after_.digest) {
    after_ = BoundAt(end);
  }
  const bool is_lost = after_.digest && end_ <= after_.position &&
                       end != engine::Checkpoint(after_.position, *after_.digest);
  return is_lost && !is_past() ? LostRecordsError(stream_) : absl::OkStatus();
}

engine::WalkOptions StreamPlace::RestOfRange(engine::StreamId stream) const {
  return {.stream = stream,
          .after = after_,
          .last = {std::min(end_, engine::Position{range_.last.value_or(Raw(end_))})},
          .passes_gap = range_.after ? nullptr : engine::AnyGap};
}

absl::StatusOr<std::vector<engine::Record>> StreamPlace::ReadPage(engine::Journal& journal) {
  ASSIGN_OR_RETURN(const engine::StreamSpec spec, FindStream(journal.catalogue(), stream_));
  const bool begins_whole_stream = next() == engine::Position{1} && !range_.after && !range_.last;
  if (begins_whole_stream) {
    RETURN_IF_ERROR(
        Explained(spec, engine::ProveFloor(journal, spec.id, engine::Deadline::Infinite())));
  }
  const engine::WalkOptions rest = RestOfRange(spec.id);
  engine::StreamWalk walk(journal, rest);
  absl::StatusOr<std::vector<engine::Record>> page = NextPageOf(walk, engine::Deadline::Infinite());
  if (!page.ok()) {
    return absl::IsOutOfRange(page.status()) ? CompactedError() : Explained(spec, page.status());
  }
  // Without a row, compaction has removed the rest.
  after_ = page->empty() ? rest.last : BoundAt(engine::Checkpoint::After(page->back()));
  return page;
}

absl::Status StreamPlace::ReadChosen(engine::Journal& journal, const RowFilter& filter,
                                     PageTaker take) {
  ASSIGN_OR_RETURN(const engine::StreamSpec spec, FindStream(journal.catalogue(), stream_));
  engine::WalkOptions rest = RestOfRange(spec.id);
  if (rest.last.position == end_) {
    rest.last.digest = end_digest_;
  }
  FilteredWalk walk(journal, rest, filter);
  for (bool goes_on = true; goes_on;) {
    ASSIGN_OR_RETURN(std::vector<engine::Record> page,
                     Explained(spec, walk.NextPage(engine::Deadline::Infinite())));
    if (page.empty()) {
      break;
    }
    ASSIGN_OR_RETURN(goes_on, take(std::move(page)));
  }
  after_ = rest.last;
  return absl::OkStatus();
}

absl::StatusOr<bool> StreamPlace::TakeServed(const engine::Record& row) {
  if (row.position < next()) {
    return absl::DataLossError("the records of " + Printable(stream_) + " are out of order");
  }
  if (row.position != next() && range_.after) {
    return CompactedError();
  }
  if (row.position == next() && after_.digest && row.digest != ChainDigest(*after_.digest, row)) {
    return LostRecordsError(stream_);
  }
  after_ = BoundAt(engine::Checkpoint::After(row));
  return Raw(row.position) <= range_.last.value_or(Raw(row.position));
}

absl::Status StreamPlace::CompactedError() const {
  return absl::OutOfRangeError(absl::StrFormat(
      "compaction has removed record %d of %s; --from %d reads the records that remain",
      Raw(next()), Printable(stream_), Raw(next())));
}

}  // namespace api::cli
