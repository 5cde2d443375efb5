// The audit is a stream whose records form a hash chain.
//
// A record's payload is the exact canonical JSON that was hashed (`"hash":""`), so the chain can
// be verified from the bytes alone: an entry's hash is SHA-256 of its payload, and the next
// entry's `prev` is that hash. The stream's position is the entry's `seq`. Byte-exact rules:
// docs/formats/audit.md.

#pragma once

#include <span>
#include <string>
#include <string_view>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "engine/audit.h"
#include "engine/backend/journal.h"

namespace engine::inline libhalo {

// The canonical bytes. Invalid UTF-8 in any field is replaced by U+FFFD, byte by byte; of keys of
// `details` that become equal by that, the first in the order of bytes stays.
std::string EncodeAuditEntry(const AuditEntry& entry);

// Builds the payload of the next entry. `previous_payload` is the last record of the audit
// stream, empty before the first. `covers` are the rows that commit with the entry; they become
// the details of engine/audit_cover.h. Nothing covered: neither detail.
std::string SealAuditEntry(const AuditDraft& draft, Position seq, Timestamp at,
                           std::string_view previous_payload, std::span<const Record> covers,
                           const Catalogue& catalogue);

}  // namespace engine::inline libhalo
