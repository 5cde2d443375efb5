// The entries of the audit log, which is a stream whose records form a hash chain
// (docs/reference/formats/audit.md).

#pragma once

#include <map>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "engine/record.h"

namespace engine::inline libhalo {

// What a write says about itself. The store fills in the rest of the entry.
struct AuditDraft {
  std::string actor{};
  std::string action{};  // `resource.create`, `experiment.kill`, ...
  std::string target{};  // This and the following are omitted from the entry when empty.
  std::string ip{};
  std::string request_id{};
  std::map<std::string, std::string> details{};
};

struct AuditEntry {
  Position seq = Position::kBeforeFirst;
  Timestamp time;
  AuditDraft what;
  std::string prev;  // Hash of the entry before, lower-case hexadecimal; empty for the first.
};

// Reads the payload of a record of the audit log. Fails with kDataLoss unless it is an entry in its
// canonical form, whose `prev` is a hash, or is empty in the first entry.
//
// An imported chain may spell \b and \f as \u0008 and \u000c, and may have times with up to nine
// digits, of which `time` keeps six. So take a hash over the payload, and never over the entry.
absl::StatusOr<AuditEntry> DecodeAuditEntry(std::string_view payload);

// Returns the hash that the next entry has as its `prev`: the payload's SHA-256, in lower-case
// hexadecimal.
std::string AuditHash(std::string_view payload);

}  // namespace engine::inline libhalo
