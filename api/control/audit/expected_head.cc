#include "api/control/audit/expected_head.h"

#include <algorithm>
#include <string>
#include <vector>

#include <absl/strings/str_format.h>

#include "engine/audit/audit_chain.h"
#include "engine/backend/reader.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/audit_redaction.h"
#include "schemas/streams.h"

namespace api {
namespace {

constexpr std::uint64_t kEntriesAtOnce = 512;

bool ListsRedactions(std::string_view payload) {
  if (payload.find(projections::kRedactedDetail) == std::string_view::npos) {
    return false;
  }
  auto entry = engine::DecodeAuditEntry(payload);
  return entry.ok() && entry->what.action == projections::kEraseAction &&
         !entry->what.details[projections::kRedactedDetail].empty();
}

struct HeadSearch {
  std::string_view hash;
  // These are seqs, or zero as long as there is no such entry.
  std::uint64_t found = 0;
  std::uint64_t newest_voucher = 0;
};

// Looks for the hash in the entries from `first` to `last`. A page may be shorter than asked.
// The rows are unchecked: an equal hash proves itself, and a damaged entry must not keep the server
// from starting, or it would stop kills.
absl::Status SearchForHead(engine::Journal& journal, engine::StreamId audit, std::uint64_t first,
                           std::uint64_t last, engine::Deadline deadline, HeadSearch& search) {
  while (first <= last) {
    ASSIGN_OR_RETURN(const std::vector<engine::Record> rows,
                     engine::ReadUncheckedRows(journal, audit, engine::Position{first},
                                               static_cast<int>(last - first + 1), deadline));
    if (rows.empty()) {
      break;
    }
    for (const engine::Record& row : rows) {
      if (engine::AuditHash(row.payload.view()) == search.hash) {
        search.found = Raw(row.position);
      }
      if (ListsRedactions(row.payload.view())) {
        search.newest_voucher = std::max(search.newest_voucher, Raw(row.position));
      }
    }
    first = Raw(rows.back().position) + 1;
  }
  return absl::OkStatus();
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
  HeadSearch search{hash};
  while (last >= oldest) {
    const std::uint64_t first =
        last - oldest >= kEntriesAtOnce ? last - kEntriesAtOnce + 1 : oldest;
    RETURN_IF_ERROR(SearchForHead(journal, audit, first, last, deadline, search));
    if (search.found > 0) {
      // A forger could append an erasure to hide edits before the expected entry.
      return GUARD("redaction.expected-head", search.newest_voucher <= search.found)
                 ? absl::OkStatus()
                 : absl::FailedPreconditionError(absl::StrFormat(
                       "audit entry %d has the hash that was expected, but entry %d has redacted "
                       "earlier entries since; if Halos did that, expect a later hash",
                       search.found, search.newest_voucher));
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
