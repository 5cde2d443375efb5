// An audit entry in the formats in which it leaves the server. Thread-safe; never blocks.

#pragma once

#include "engine/audit/audit_chain.h"

namespace api {

struct ExportedEntry {
  // Fails as DecodeAuditEntry does.
  static absl::StatusOr<ExportedEntry> FromPayload(std::string_view payload);
  // Reads the native format. Fails with kDataLoss, also if the hash is not that of the line.
  static absl::StatusOr<ExportedEntry> FromLine(std::string_view line);

  // Returns the entry as an API Activity event of OCSF 1.3.
  std::string Ocsf() const;
  // Returns the event that earlier releases made of the entry, which copies still hold.
  std::string EarlierOcsf() const;
  // Returns the time as the line spells it. An imported entry can have more digits than `time`.
  std::string TimeText() const;

  std::uint64_t seq = 0;
  engine::Timestamp time;
  engine::AuditDraft what;
  std::string prev;
  std::string hash;          // That of a redacted entry is the one that it had before.
  bool is_redacted = false;  // Then `line` is exactly the stored bytes.
  std::string line;          // The native format: the stored bytes with the hash filled in.
};

}  // namespace api
