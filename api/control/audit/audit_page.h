// AuditPage: one answer of `GET /api/v1/audit`.
//
// The newest entries are in memory, verified when they were folded. Older ones are read from the
// journal and checked again on the way: each must be an entry, carry its own position, and be the
// one that its successor names. A filter reads only the entries that the index suggests, and checks
// them against the hashes that the index keeps.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <absl/status/statusor.h>

#include "api/http/request.h"
#include "engine/backend/journal.h"
#include "engine/base/clock.h"
#include "engine/base/deadline.h"
#include "engine/base/payload.h"
#include "engine/state/view.h"
#include "projections/audit_index.h"

namespace api {

// A place in the chain: a `seq`, or where the chain stood at a time.
using AuditPoint = std::variant<std::uint64_t, engine::Timestamp>;

struct AuditQuery : projections::AuditFilter {
  std::size_t limit = 100;
  std::optional<AuditPoint> since;  // The oldest entries after it. Absent: the newest ones.
  std::optional<AuditPoint> until;  // No entries after it.
};

// Fails with kInvalidArgument and a text for the client.
absl::StatusOr<AuditQuery> ParseAuditQuery(const Request& request);

struct AuditPage {
  std::vector<engine::Payload> entries;  // Canonical bytes, ascending.
  std::uint64_t next = 0;
  std::uint64_t first = 1;  // The oldest entry that no cut has taken.
  std::uint64_t total = 0;
  std::string head;
  // Empty: the whole chain is verified. Else what is wrong with the first bad entry, by its seq.
  std::string verify_error;
};

// `audit` is the stream's part of a view. Blocks while it reads from the journal. Fails as the
// journal's calls do, but for damage: that is `verify_error`. A partial view fails with
// BackfillError().
absl::StatusOr<AuditPage> ReadAuditPage(const AuditQuery& query, const engine::StreamView& audit,
                                        engine::Journal& journal, engine::Deadline deadline);

}  // namespace api
