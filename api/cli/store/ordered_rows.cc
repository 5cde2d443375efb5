#include "api/cli/store/ordered_rows.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/cli/store/print.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

absl::Status LostRecordsError(const engine::StreamSpec& stream) {
  return absl::AbortedError("history changed: stream " + stream.name +
                            " has lost records, as after a restore, or the checkpoint is of "
                            "another store");
}

}  // namespace

void OrderedRows::Add(engine::StreamSpec stream, engine::Checkpoint after) {
  if (std::ranges::any_of(feeds_, [&](const Feed& feed) { return feed.stream.id == stream.id; })) {
    return;
  }
  checkpoint_.Set(stream.id, after);
  feeds_.push_back({std::move(stream)});
  std::ranges::sort(feeds_, {}, [](const Feed& feed) { return feed.stream.id; });
}

bool OrderedRows::is_below_a_floor() const {
  return std::ranges::any_of(feeds_, [&](const Feed& feed) {
    return checkpoint_.Of(feed.stream.id).position() < feed.began_below.position;
  });
}

absl::Status OrderedRows::Begin(Feed& feed, const engine::StreamTail& tail) const {
  const engine::Checkpoint after = checkpoint_.Of(feed.stream.id);
  if (tail.position <= after.position() &&
      engine::Checkpoint(tail.position, tail.digest) != after) {
    return LostRecordsError(feed.stream);
  }
  feed.began_below = after == engine::Checkpoint() ? tail.floor : feed.began_below;
  feed.end = tail.position;
  feed.rows.clear();
  return absl::OkStatus();
}

absl::Status OrderedRows::ReadPage(FollowedStore& store, Feed& feed) const {
  engine::Checkpoint before = checkpoint_.Of(feed.stream.id);
  ASSIGN_OR_RETURN(std::vector<engine::Record> page,
                   store.ReadPage(feed.stream.id, Next(before.position())));
  engine::Position after_gap = {};
  for (engine::Record& row : page) {
    RETURN_IF_ERROR(CheckRow(row, feed.stream.name));
    if (row.position != Next(before.position())) {
      after_gap = row.position;
    } else if (row.digest != ChainDigest(before.digest(), row)) {
      return LostRecordsError(feed.stream);
    }
    before = engine::Checkpoint::After(row);
    if (row.position <= feed.end) {
      feed.rows.push_back(std::move(row));
    }
  }
  if (after_gap != engine::Position::kBeforeFirst) {
    ASSIGN_OR_RETURN(const auto tails, store.Tails());
    const engine::Floor floor = TailOf(tails, feed.stream.id).floor;
    if (after_gap > floor.position) {
      return absl::DataLossError(absl::StrFormat("stream %s lacks the record before %d",
                                                 feed.stream.name, Raw(after_gap)));
    }
    if (passes_ == Gaps::kAll && feed.rows.empty()) {
      feed.end = {};
      return absl::OkStatus();
    }
    if (passes_ != Gaps::kAll && floor != feed.began_below) {
      return absl::OutOfRangeError("compaction or a purge has removed unread records of " +
                                   feed.stream.name + "; begin again from the start");
    }
  }
  return feed.rows.empty() ? LostRecordsError(feed.stream) : absl::OkStatus();
}

absl::StatusOr<bool> OrderedRows::Read(FollowedStore& store,
                                       std::span<const engine::StreamTail> tails, Visit visit) {
  for (Feed& feed : feeds_) {
    RETURN_IF_ERROR(Begin(feed, TailOf(tails, feed.stream.id)));
  }
  std::optional<engine::Tx> last_wanted;
  while (true) {
    Feed* first = nullptr;
    for (Feed& feed : feeds_) {
      if (feed.rows.empty() && checkpoint_.Of(feed.stream.id).position() < feed.end) {
        RETURN_IF_ERROR(ReadPage(store, feed));
      }
      if (!feed.rows.empty() &&
          (first == nullptr || feed.rows.front().tx < first->rows.front().tx)) {
        first = &feed;
      }
    }
    if (first == nullptr || (last_wanted && first->rows.front().tx > *last_wanted)) {
      return first == nullptr;
    }
    const engine::Record row = std::move(first->rows.front());
    first->rows.pop_front();
    checkpoint_.Pass(row);
    ASSIGN_OR_RETURN(const bool wants_more, visit(row));
    last_wanted = wants_more ? last_wanted : row.tx;
  }
}

}  // namespace api::cli
