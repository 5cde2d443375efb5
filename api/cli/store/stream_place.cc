#include "api/cli/store/stream_place.h"

#include <algorithm>
#include <charconv>

#include <absl/strings/str_format.h>

#include "api/cli/core/terminal.h"
#include "api/cli/store/follow.h"
#include "engine/backend/journal.h"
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

engine::Checkpoint EndOfStream(std::span<const engine::StreamTail> tails, engine::StreamId stream) {
  const engine::StreamTail tail = TailOf(tails, stream);
  return {tail.position, tail.digest};
}

absl::Status StreamPlace::TakeEnd(engine::Checkpoint end) {
  if (!is_past() && known_.has_value() && end.position() <= known_->position() && end != *known_) {
    return HistoryChanged();
  }
  if (end.position() < next()) {
    known_ = end;
  }
  end_ = end.position();
  return absl::OkStatus();
}

absl::Status StreamPlace::TakePage(std::span<const engine::Record> rows,
                                   absl::FunctionRef<absl::Status(const engine::Record&)> use) {
  // A page is of one history, so its first row shows whether that is still the same.
  if (rows.empty() || (known_.has_value() && rows[0].position == Next(known_->position()) &&
                       rows[0].digest != ChainDigest(known_->digest(), rows[0]))) {
    return HistoryChanged();
  }
  for (const engine::Record& row : rows) {
    if (row.position < next()) {
      return absl::DataLossError("the records of " + Printable(stream_) + " are out of order");
    }
    if (range_.after.has_value() && !is_past() && row.position != next()) {
      return absl::OutOfRangeError(absl::StrFormat(
          "compaction has removed record %d of %s; --from %d reads the records that remain", next_,
          Printable(stream_), next_));
    }
    next_ = Raw(row.position);
    if (is_past()) {
      break;
    }
    RETURN_IF_ERROR(use(row));
    known_ = engine::Checkpoint::After(row);
    ++next_;
  }
  return absl::OkStatus();
}

absl::Status StreamPlace::HistoryChanged() const {
  return absl::AbortedError(absl::StrFormat(
      "history changed: stream %s has lost records, as after a restore%s", Printable(stream_),
      known_.has_value() ? ", or the checkpoint " + known_->ToString() + " is of another stream"
                         : ""));
}

}  // namespace api::cli
