// FindAuditEntry: whether the audit chain holds an entry that was seen before.
//
// A process that starts knows nothing, so a history that went back looks to it like any other. Who
// pinned the head of the audit somewhere else can ask for it: the chain may have grown since, but
// an entry of that hash has to be in it, and with it, hash by hash, everything before.

#pragma once

#include <string_view>

#include <absl/status/status.h>

#include "engine/backend/journal.h"
#include "engine/base/deadline.h"

namespace api {

// Looks for the entry whose hash is `hash` (64 digits, lower case), from the newest one back.
// Blocks. Fails with kFailedPrecondition when there is none, and as the journal's calls do.
absl::Status FindAuditEntry(engine::Journal& journal, engine::StreamId audit, std::string_view hash,
                            engine::Deadline deadline);

// Returns the floor of the stream `audit`, which is its oldest stored entry after a cut. Blocks.
absl::StatusOr<engine::Floor> ReadAuditFloor(engine::Journal& journal, engine::Deadline deadline);

}  // namespace api
