// Reads the stored audit chain for sinks and for the signer. Thread-safe; calls block on the store.

#pragma once

#include "api/control/audit/export/signed_head.h"
#include "api/replica/store.h"

namespace api {

// Names an entry by its number and hash. The default lies before the oldest entry that is kept.
struct AuditCursor {
  std::uint64_t seq = 0;
  std::string hash = {};
};

// Returns the deadline for one call of the store.
engine::Deadline ExportDeadline();

// Returns the number of verified entries in a view of the audit lane.
std::uint64_t AuditTotal(const engine::View& audit);

// Reads the entries after `cursor` again and checks them against `audit`. Returns up to `limit`
// of them and about 512 KiB, stopping before a bad one; none at the end of the log. Fails with
// kDataLoss if the next entry is bad or the cursor is not part of the log, also after a cut.
absl::StatusOr<std::vector<ExportedEntry>> ReadChainAfter(AuditCursor cursor, int limit,
                                                          const engine::View& audit,
                                                          engine::Journal& journal);

// Returns the newest signed head, if there is one. Fails with kDataLoss if damage hides it.
absl::StatusOr<std::optional<SignedHead>> FindSignedHead(const engine::View& audit,
                                                         engine::Journal& journal);

}  // namespace api
