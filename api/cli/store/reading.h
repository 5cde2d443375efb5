// The commands use these functions to read the journal page by page, and to turn the failures of
// engine/backend/reader.h into messages for their users.

#pragma once

#include <span>
#include <string>
#include <vector>

#include "engine/backend/stream_walk.h"
#include "engine/checkpoint.h"

namespace api::cli {

// Returns the end of a stream that has no rows if `tails` lacks it.
engine::StreamTail TailOf(std::span<const engine::StreamTail> tails, engine::StreamId stream);
engine::Checkpoint EndOfStream(std::span<const engine::StreamTail> tails, engine::StreamId stream);

// Fails with kFailedPrecondition if the stream has taken another name since a flag has named it.
absl::Status CheckNotRenamed(const engine::Catalogue& catalogue, const engine::StreamSpec& named);

inline engine::WalkBound BoundAt(engine::Checkpoint place) {
  return {place.position(), place.digest()};
}

// Returns kAborted. Consumers of `halo journal cat` look for its words "history changed".
absl::Status LostRecordsError(const std::string& stream);

// Turns a changed history into that error, and gives any other failure the stream's name.
absl::Status Explained(const engine::StreamSpec& stream, const absl::Status& status);
template <class Value>
absl::StatusOr<Value> Explained(const engine::StreamSpec& stream, absl::StatusOr<Value> result) {
  return result.ok() ? std::move(result) : Explained(stream, result.status());
}

// Returns the rows of the walk's next page, or none at its end. A page ends before a row that the
// walk refuses, so that only the next call fails. Blocks.
absl::StatusOr<std::vector<engine::Record>> NextPageOf(engine::StreamWalk& walk,
                                                       engine::Deadline deadline);

}  // namespace api::cli
