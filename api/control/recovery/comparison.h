// Compares a kept state with the history that the store has now.
// The lineage says where the two part (engine/state/lineage.h).

#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "api/replica/recent.h"
#include "projections/lineage.h"
#include "projections/recovery.h"

namespace api::recovery {

using projections::HistoryPoint;

// The limit of one query or commit.
inline engine::Deadline StepDeadline() {
  return engine::Deadline::After(std::chrono::seconds(5));
}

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
  // The kept state has had the store's rows up to this one.
  engine::Position common = engine::Position::kBeforeFirst;
  bool is_exact = false;  // It has had no later one.
  engine::Position floor = engine::Position::kBeforeFirst;
  std::map<std::string, KeyDifference, std::less<>> keys = {};
};

struct Comparison {
  // Whether the store lacks a row of the state, rather than having compacted it.
  bool is_lost() const { return !lost_streams.empty(); }

  engine::ViewPtr kept;
  engine::ViewPtr now;
  std::vector<engine::StreamId> lost_streams = {};
  HistoryPoint head = {};  // The newest row of the lost streams.
  engine::Fork fork = {};
  HistoryPoint common = {};  // The newest row that both histories are known to have.
  bool is_foreign = false;   // The kept state is of another store.
  // The store's rows up to this transaction may be of a history that the kept state had lost
  // itself, and lack that history's last removals.
  engine::Tx earlier_history = engine::Tx::kBeforeFirst;
  std::map<engine::StreamId, StreamDifferences> streams = {};
  // A stream could not be compared, because it is damaged in the store.
  bool is_partial = false;
};

std::vector<projections::Loss> LossesOnlyIn(const engine::View& view, const engine::View& other);

// Returns the key of the state that a row changes.
std::string KeyOfRow(const engine::Record& row);

// The streams that hold denials.
std::vector<engine::StreamId> DenialStreams();

// Finds the differences in `streams`. `now` is a view of the store's history in which nothing is
// being rebuilt. `audits` are the kept states of the audit lane.
// Blocks. Fails as the journal does, and with kAborted if the history has changed again.
// It logs a damaged row and goes on without it, so that no denial waits for a repair.
struct ComparisonInput {
  engine::ViewPtr kept;
  engine::ViewPtr now;
  std::span<const engine::ViewPtr> audits;
  std::vector<engine::StreamId> streams;
  const RecentRows& kept_rows;
};
absl::StatusOr<Comparison> CompareHistories(engine::Journal& journal, const ComparisonInput& input);

// Returns the image of a stream whatever its health, as a kept state needs it.
template <class Image>
const Image& KeptImage(const engine::View& view) {
  return static_cast<const Image&>(*view.Find(Image::kStream)->image);
}

}  // namespace api::recovery
