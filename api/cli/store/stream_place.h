// Keeps the place of `halo journal cat`, `tail` or `export` in one stream, and notices if the
// stream's history changes under it. One thread.

#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include "engine/checkpoint.h"

namespace api::cli {

// The records that `--from` and `--to` name.
struct RecordRange {
  // `from` is the first position, or the checkpoint before it. Fails with kInvalidArgument, also if
  // `to` lies before it.
  static absl::StatusOr<RecordRange> Parse(const std::optional<std::string>& from,
                                           std::optional<std::uint64_t> to);

  // Fails with kOutOfRange if the first position is beyond the one that follows `end`. A checkpoint
  // passes, because StreamPlace checks it.
  absl::Status CheckBeginsBy(engine::Position end) const;

  std::uint64_t first = 1;
  std::optional<std::uint64_t> last = {};
  std::optional<engine::Checkpoint> after = {};
};

// Returns the place before the first record if `tails` lacks the stream.
engine::Checkpoint EndOfStream(std::span<const engine::StreamTail> tails, engine::StreamId stream);

// Tell it where the stream ends, and then pass it the page at next() for as long as has_more().
// Both calls fail with kAborted and "history changed" if the store has lost the place.
class StreamPlace {
 public:
  StreamPlace(std::string stream, const RecordRange& range)
      : stream_(std::move(stream)), range_(range), next_(range.first), known_(range.after) {}

  absl::Status TakeEnd(engine::Checkpoint end);

  // Passes the rows of the range to `use`, and returns its error. It looks only at their positions,
  // checksums and digests. If the range began at a checkpoint, a gap fails with kOutOfRange.
  absl::Status TakePage(std::span<const engine::Record> rows,
                        absl::FunctionRef<absl::Status(const engine::Record&)> use);

  const std::string& stream() const { return stream_; }
  engine::Position next() const { return engine::Position{next_}; }
  bool is_past() const { return range_.last.has_value() && next_ > *range_.last; }
  bool has_more() const { return !is_past() && next() <= end_; }

 private:
  absl::Status HistoryChanged() const;

  std::string stream_;
  RecordRange range_;
  std::uint64_t next_;
  std::optional<engine::Checkpoint> known_;  // The newest place before `next_` with a known digest.
  engine::Position end_ = engine::Position::kBeforeFirst;
};

}  // namespace api::cli
