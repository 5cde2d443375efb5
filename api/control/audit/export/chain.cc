#include "api/control/audit/export/chain.h"

#include <absl/strings/str_format.h>

#include "api/control/audit/audit_page.h"
#include "engine/backend/reader.h"
#include "engine/backend/stream_check.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/audit.h"

namespace api {
namespace {

constexpr std::size_t kMaxChainPageBytes = std::size_t{512} << 10;

absl::Status BrokenAfter(const AuditCursor& cursor) {
  return absl::DataLossError(absl::StrFormat(
      "audit entry %d is damaged or does not link to the entry before", cursor.seq + 1));
}

absl::Status CheckCursorAtEnd(const AuditCursor& cursor, const projections::AuditTrail& trail) {
  if (GUARD("export.cursor", cursor.seq == trail.total() && cursor.hash == trail.head())) {
    return absl::OkStatus();
  }
  return absl::DataLossError(absl::StrFormat(
      "the cursor at seq %d %s the log, which has %d entries", cursor.seq,
      cursor.seq > trail.total() ? "is ahead of" : "does not match", trail.total()));
}

// Returns the rows up to the first one that is not as it was when the server verified it.
std::vector<ExportedEntry> SoundEntries(AuditCursor cursor, const std::vector<engine::Record>& rows,
                                        const projections::AuditIndex& index) {
  std::vector<ExportedEntry> entries;
  std::size_t bytes = 0;
  for (const engine::Record& row : rows) {
    auto entry = ExportedEntry::FromPayload(row.payload.view());
    if (!entry.ok() || bytes >= kMaxChainPageBytes) {
      break;
    }
    const bool links = entry->seq == cursor.seq + 1 && entry->prev == cursor.hash;
    const std::string of_bytes = entry->is_redacted ? engine::AuditHash(entry->line) : entry->hash;
    const bool is_unchanged = index.Has(entry->seq) || entry->is_redacted
                                  ? index.HasHash(entry->seq, of_bytes)
                                  : engine::VerifyChecksum(row).ok();
    if (!GUARD("export.links", links) || !GUARD("export.unchanged", is_unchanged)) {
      break;
    }
    cursor = {entry->seq, entry->hash};
    bytes += entry->line.size();
    entries.push_back(*std::move(entry));
  }
  return entries;
}

}  // namespace

engine::Deadline ExportDeadline() {
  return engine::Deadline::After(std::chrono::seconds(5));
}

std::uint64_t AuditTotal(const engine::View& audit) {
  return Raw(audit.Find(schemas::kAuditStream)->position);
}

absl::StatusOr<std::vector<ExportedEntry>> ReadChainAfter(AuditCursor cursor, int limit,
                                                          const engine::View& audit,
                                                          engine::Journal& journal) {
  RETURN_IF_ERROR(audit.Whole());
  const engine::StreamView& stream = *audit.Find(schemas::kAuditStream);
  if (GUARD_AGAINST("export.partial", stream.is_partial)) {
    return engine::BackfillError();
  }
  const auto& trail = static_cast<const projections::AuditTrail&>(*stream.image);
  if (cursor.seq == 0) {
    cursor = {trail.cut().through, trail.cut().through_hash};
  }
  if (cursor.seq < trail.cut().through) {
    return absl::DataLossError(absl::StrFormat(
        "retention has cut the log through seq %d, past the cursor at seq %d; a sink with a new "
        "name starts at the oldest entry",
        trail.cut().through, cursor.seq));
  }
  if (cursor.seq >= trail.total()) {
    RETURN_IF_ERROR(stream.health);
    RETURN_IF_ERROR(CheckCursorAtEnd(cursor, trail));
    return std::vector<ExportedEntry>();
  }
  // The rows come unchecked, because SoundEntries checks them by the audit's own, stronger hashes.
  const auto read = [&](std::uint64_t count) {
    return engine::ReadUncheckedRows(journal, stream.stream, engine::Position{cursor.seq + 1},
                                     static_cast<int>(count), ExportDeadline());
  };
  auto rows = read(std::min(static_cast<std::uint64_t>(limit), trail.total() - cursor.seq));
  if (absl::IsDataLoss(rows.status())) {
    rows = read(1);  // A backend may refuse a whole page because of one row.
  }
  if (!rows.ok()) {
    return absl::IsDataLoss(rows.status()) ? BrokenAfter(cursor) : rows.status();
  }
  std::vector<ExportedEntry> entries = SoundEntries(cursor, *rows, trail.index());
  if (entries.empty()) {
    return BrokenAfter(cursor);
  }
  return entries;
}

absl::StatusOr<std::optional<SignedHead>> FindSignedHead(const engine::View& audit,
                                                         engine::Journal& journal) {
  RETURN_IF_ERROR(audit.Whole());
  AuditQuery query;
  query.action = kCheckpointAction;
  query.limit = 1;
  ASSIGN_OR_RETURN(const AuditPage page, ReadAuditPage(query, *audit.Find(schemas::kAuditStream),
                                                       journal, ExportDeadline()));
  if (!page.entries.empty()) {
    ASSIGN_OR_RETURN(const auto entry, ExportedEntry::FromPayload(page.entries.front().view()));
    return SignedHead::In(entry);
  }
  if (!page.verify_error.empty()) {
    return absl::DataLossError(page.verify_error);
  }
  return std::optional<SignedHead>();
}

}  // namespace api
