#include "api/control/audit/expected_head.h"

#include <algorithm>
#include <string>
#include <vector>

#include <absl/strings/str_format.h>

#include "engine/audit/audit_chain.h"
#include "engine/backend/reader.h"
#include "engine/base/status_macros.h"
#include "schemas/streams.h"

namespace api {
namespace {

constexpr std::uint64_t kEntriesAtOnce = 512;

// Whether one of the entries from `first` to `last` has the hash. A page may be shorter than asked.
// The rows are unchecked: an equal hash proves itself, and a damaged entry must not keep the server
// from starting, or it would stop kills.
absl::StatusOr<bool> IsAmong(engine::Journal& journal, engine::StreamId audit, std::uint64_t first,
                             std::uint64_t last, std::string_view hash, engine::Deadline deadline) {
  while (first <= last) {
    ASSIGN_OR_RETURN(const std::vector<engine::Record> rows,
                     engine::ReadUncheckedRows(journal, audit, engine::Position{first},
                                               static_cast<int>(last - first + 1), deadline));
    if (rows.empty()) {
      return false;
    }
    for (const engine::Record& row : rows) {
      if (engine::AuditHash(row.payload.view()) == hash) {
        return true;
      }
    }
    first = Raw(rows.back().position) + 1;
  }
  return false;
}

}  // namespace

absl::Status FindAuditEntry(engine::Journal& journal, engine::StreamId audit, std::string_view hash,
                            engine::Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<engine::StreamTail> tails, journal.Tails(deadline));
  const auto tail = std::ranges::find(tails, audit, &engine::StreamTail::stream);
  std::uint64_t last = tail == tails.end() ? 0 : Raw(tail->position);
  const std::uint64_t total = last;
  const std::uint64_t oldest =
      std::max<std::uint64_t>(tail == tails.end() ? 0 : Raw(tail->floor.position), 1);
  while (last >= oldest) {
    const std::uint64_t first =
        last - oldest >= kEntriesAtOnce ? last - kEntriesAtOnce + 1 : oldest;
    ASSIGN_OR_RETURN(const bool found, IsAmong(journal, audit, first, last, hash, deadline));
    if (found) {
      return absl::OkStatus();
    }
    last = first - 1;
  }
  if (oldest > 1) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "none of the audit entries %d to %d has the hash %s that was expected: it is from before "
        "the cut through seq %d (audit.retention), or this is another history, or it went back",
        oldest, total, hash, oldest - 1));
  }
  return absl::FailedPreconditionError(absl::StrFormat(
      "none of the %d audit entries has the hash %s that was expected: this is another history, or "
      "it went back",
      total, hash));
}

absl::StatusOr<engine::Floor> ReadAuditFloor(engine::Journal& journal, engine::Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<engine::StreamTail> tails, journal.Tails(deadline));
  const auto tail = std::ranges::find(tails, schemas::kAuditStream, &engine::StreamTail::stream);
  return tail == tails.end() ? engine::Floor() : tail->floor;
}

}  // namespace api
