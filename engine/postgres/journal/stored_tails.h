// For a tool that follows a store to which another process may add streams.

#pragma once

#include "engine/backend/journal.h"

namespace engine::postgres::inline libhalo {

// Works as Journal::Tails, but adds the tails of the streams that the database has and the
// catalogue lacks. On another backend it adds none, because no other process can add a stream
// there.
absl::StatusOr<std::vector<StreamTail>> TailsOfStoredStreams(Journal& journal, Deadline deadline);

}  // namespace engine::postgres::inline libhalo
