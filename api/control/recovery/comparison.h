// Compares a kept state with the history that the store has now.
//
// A state has at most its newest rows, so the point where the two histories part is often an
// estimate, the common point. It can be too late, because both histories can write equal records,
// and all rows get the same time while the store's clock is behind. So nothing may be removed on
// that estimate, but only on the position that is proven for a stream.

#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "api/dispatch/recent.h"
#include "projections/recovery.h"

namespace api::recovery {

using projections::HistoryPoint;

// The newest record of a key. A kill's key is its name.
struct KeyState {
  engine::Position position = engine::Position::kBeforeFirst;
  engine::Payload payload;
};

// A key whose state in the kept view is not that in the current one.
struct KeyDifference {
  std::optional<KeyState> kept;
  std::optional<KeyState> now;
  // The key's rows in the store after the common point, oldest first.
  std::vector<engine::Record> rows = {};
  // The key's record at the common point. If there are `rows`, only the directory and the
  // resources have it.
  std::optional<KeyState> common = {};
};

struct StreamDifferences {
  // The kept state has had the store's rows up to `proven`, and probably up to `common`.
  engine::Position proven = engine::Position::kBeforeFirst;
  engine::Position common = engine::Position::kBeforeFirst;
  bool is_exact = false;  // It has had no later one.
  engine::Position floor = engine::Position::kBeforeFirst;
  std::map<std::string, KeyDifference, std::less<>> keys = {};
};

struct Comparison {
  // Whether the store lacks a row of the state, rather than having compacted it.
  bool is_lost() const { return !lost_streams.empty(); }
  bool is_foreign() const { return common.tx == engine::Tx::kBeforeFirst; }
  // Whether a row of the store can be from before the histories parted.
  bool MayShare(const HistoryPoint& row) const { return row.tx <= parted_by && row.at <= head.at; }

  engine::ViewPtr kept;
  engine::ViewPtr now;
  std::vector<engine::StreamId> lost_streams = {};
  HistoryPoint head = {};  // The newest row of the lost streams.
  HistoryPoint common = {};
  engine::Tx parted_by = engine::Tx::kBeforeFirst;  // No later transaction is in both histories.
  // The end of a history that the kept state had lost itself, if the store stops before that. The
  // store may be a part of it, and lack its last removals.
  std::optional<HistoryPoint> earlier_head = {};
  std::map<engine::StreamId, StreamDifferences> streams = {};
  // A stream could not be compared, because it is damaged in the store.
  bool is_partial = false;
};

// Returns the key of the state that a row changes.
std::string KeyOfRow(const engine::Record& row);

// The streams that hold denials.
std::vector<engine::StreamId> DenialStreams();

// Finds the differences in `streams`. `now` is a view of the store's history in which nothing is
// being rebuilt. `audits` are one or more views of the audit lane that have entries of the kept
// history.
// Blocks. Fails as the journal does, and with kAborted if the history has changed again.
struct ComparisonInput {
  engine::ViewPtr kept;
  engine::ViewPtr now;
  std::span<const engine::ViewPtr> audits;
  std::vector<engine::StreamId> streams;
  const RecentRows& kept_rows;
  // Whether no other state of the lane is kept. Otherwise `audits` may belong to that one.
  bool is_only_state = false;
};
absl::StatusOr<Comparison> CompareHistories(engine::Journal& journal, const ComparisonInput& input);

// Returns the image of a stream whatever its health, as a kept state needs it.
template <class Image>
const Image& KeptImage(const engine::View& view) {
  return static_cast<const Image&>(*view.Find(Image::kStream)->image);
}

}  // namespace api::recovery
