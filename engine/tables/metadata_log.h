// The metadata of a write is one record in a log of the store's own, with the write's `tx`. Its
// payload has a line NAME=VALUE for each name.

#pragma once

#include <span>

#include "engine/backend/journal.h"
#include "engine/store.h"
#include "engine/tables/reserved.h"

namespace engine::inline libhalo {

inline constexpr StreamId kMetadataStream{kFirstOwnStream + 4};

// Returns the record that stores it. Fails with kInvalidArgument if it exceeds the limits. A job's
// reaction has a `cause`, which does not count against those.
absl::StatusOr<Change> ChangeOfMetadata(const Metadata& metadata);

// Returns the metadata of a job's write: its own, as many of the `inherited` names as still fit,
// and the cause.
Metadata MetadataOfJob(const Metadata& own, const Metadata& inherited, std::string cause);

// Gives each record with the flag kHasMetadata its metadata. The log must have it at or before
// `end`. Blocks. Fails as the journal does, with kDataLoss for a damaged row, and with kUnavailable
// if the log lacks it, as after a restore.
absl::Status AttachMetadata(Journal& journal, Position end, std::span<Record> records,
                            Deadline deadline);

}  // namespace engine::inline libhalo
