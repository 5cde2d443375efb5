// SignedHead: the statement that entry `seq` of an audit log has the hash `head`. It is stored in
// a later entry of that log (docs/reference/formats/audit.md). Thread-safe; never blocks.

#pragma once

#include <optional>

#include "api/control/audit/export/entry.h"
#include "api/identity/ed25519.h"

namespace api {

inline constexpr char kCheckpointAction[] = "audit.checkpoint";
inline constexpr char kCheckpointAlgorithm[] = "ed25519";

struct SignedHead {
  // Returns nothing unless `entry` is a checkpoint of our algorithm. It does not verify it.
  static std::optional<SignedHead> In(const ExportedEntry& entry);

  // Returns the checkpoint, which must be committed with the time `time`.
  absl::StatusOr<engine::AuditDraft> SignWith(const Ed25519Key& key) const;
  bool IsSignedBy(const Ed25519Key& key) const;
  // Signs an erasure or a cut for this head's log. It must be committed with the time `at`.
  absl::Status SignRemoval(const Ed25519Key& key, engine::Timestamp at,
                           engine::AuditDraft& entry) const;

  std::string log = {};     // A random id, drawn for the log's first signed head.
  std::uint64_t since = 0;  // The `seq` at which signing began.
  std::uint64_t seq = 0;
  std::string head = {};
  std::string time = {};
  std::string key_id = {};
  std::string signature = {};  // In base64.
};

// Whether the key has signed this erasure, with its list of redacted entries.
bool IsErasureSignedBy(const engine::AuditDraft& erasure, const Ed25519Key& key);

// Returns `sha256:` and the hash of the public key in DER.
std::string SigningKeyId(const Ed25519Key& key);

}  // namespace api
