// Keeps the place of `halo journal cat`, `tail` or `export` in one stream. One thread.

#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <absl/status/statusor.h>

#include "api/cli/store/filtered_walk.h"
#include "api/cli/store/reading.h"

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

// Tell it where the stream ends, and then fetch pages for as long as has_more(). Its calls fail
// with LostRecordsError if the store has lost the place. If the range began at a checkpoint, a gap
// fails with kOutOfRange.
class StreamPlace {
 public:
  StreamPlace(std::string stream, const RecordRange& range);

  absl::Status TakeEnd(engine::Checkpoint end);

  // Reads the next checked rows of the range, and moves past them. There may be none. Blocks.
  absl::StatusOr<std::vector<engine::Record>> ReadPage(engine::Journal& journal);
  // Hands over all pages of the rows that `filter` chooses, for as long as `take` returns true, and
  // moves to the end. Blocks.
  using PageTaker = absl::FunctionRef<absl::StatusOr<bool>(std::vector<engine::Record> page)>;
  absl::Status ReadChosen(engine::Journal& journal, const RowFilter& filter, PageTaker take);
  // Moves past a row that a server has read from next() on, and returns whether it is in the range.
  // The server has checked it, so this needs only its position, checksum and digest.
  absl::StatusOr<bool> TakeServed(const engine::Record& row);

  const std::string& stream() const { return stream_; }
  engine::Position next() const { return Next(after_.position); }
  bool is_past() const { return range_.last.has_value() && Raw(next()) > *range_.last; }
  bool has_more() const { return !is_past() && next() <= end_; }

 private:
  engine::WalkOptions RestOfRange(engine::StreamId stream) const;
  absl::Status CompactedError() const;

  std::string stream_;
  RecordRange range_;
  engine::WalkBound after_;
  engine::Position end_ = engine::Position::kBeforeFirst;
  engine::Digest end_digest_ = engine::Digest::kEmpty;
};

}  // namespace api::cli
