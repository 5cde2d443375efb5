// RedactedChain writes an audit log as Halos does, and erases people from it.

#pragma once

#include <string>
#include <vector>

#include "engine/audit.h"

namespace plane {

struct RedactedChain {
  // Appends an entry from 2020, and returns its hash.
  std::string Add(engine::AuditDraft what);
  // Replaces a text in an entry, and marks it as redacted. Returns `seq:digest`.
  std::string Redact(std::size_t seq, const std::string& from, const std::string& to);
  // Appends the erasure that vouches for `list`. It is signed if a key of PrivateKeyPem is named.
  void Vouch(const std::string& list, const std::string& key_name = "");
  // Appends a signed head of the key "audit".
  void Sign();
  // Returns the lines of audit.jsonl, up to this seq.
  std::string Text(std::size_t through = SIZE_MAX) const;

  std::vector<std::string> payloads = {};
  std::size_t since = 1;  // The seq at which signing began.
};

}  // namespace plane
