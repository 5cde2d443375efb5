// Turns a view into the bytes of a snapshot (engine/startup/snapshot_format.h). Thread-safe.

#pragma once

#include <functional>
#include <string_view>

#include "engine/startup/snapshot_format.h"
#include "engine/state/view.h"

namespace engine::inline libhalo {

using SnapshotSink = std::function<absl::Status(std::string_view bytes)>;

// Gives the bytes to `sink` in pieces, some of which are empty. A stream that is stopped or
// withheld is written as of its position. Blocks and fails as `sink` does.
absl::Status WriteSnapshot(const View& view, const SnapshotSink& sink);

// Returns a view that WriteSnapshot turns into a copy of the reader's snapshot, in which all
// streams but `kept` have only their cursors. It can be written once, while `reader` lives.
View ViewWithStatesOf(SnapshotReader& reader, const std::vector<StreamId>& kept);

}  // namespace engine::inline libhalo
