#include "api/control/audit/export/signed_head.h"

#include <absl/strings/str_format.h>

#include "api/identity/base64.h"
#include "engine/audit/audit_text.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "projections/audit_cut.h"
#include "projections/audit_redaction.h"

namespace api {
namespace {

std::string CheckpointText(const SignedHead& head) {
  return absl::StrFormat("halos.audit.checkpoint.v3\n%s\n%d\n%d\n%s\n%s", head.log, head.since,
                         head.seq, head.head, head.time);
}

std::string ErasureText(const std::string& log, const std::string& since,
                        std::map<std::string, std::string> details) {
  return absl::StrFormat("halos.audit.erase.v3\n%s\n%s\n%s\n%s", log, since, details["subject"],
                         details[projections::kRedactedDetail]);
}

// Returns zero for anything but a number.
std::uint64_t CheckpointNumber(const std::string& text) {
  engine::AuditReader reader(text);
  const std::uint64_t number = reader.Number().value_or(0);
  return reader.AtEnd() ? number : 0;
}

absl::Status AddSignature(const SignedHead& head, const Ed25519Key& key, const std::string& text,
                          engine::AuditDraft& entry) {
  ASSIGN_OR_RETURN(const std::string bytes, key.Sign(text));
  entry.details.insert({{"log", head.log},
                        {"since", std::to_string(head.since)},
                        {"alg", kCheckpointAlgorithm},
                        {"keyId", SigningKeyId(key)},
                        {"sig", EncodeBase64(bytes)}});
  return absl::OkStatus();
}

}  // namespace

std::optional<SignedHead> SignedHead::In(const ExportedEntry& entry) {
  if (entry.what.action != kCheckpointAction) {
    return std::nullopt;
  }
  auto details = entry.what.details;
  if (details["alg"] != kCheckpointAlgorithm) {
    return std::nullopt;
  }
  return SignedHead{.log = details["log"],
                    .since = CheckpointNumber(details["since"]),
                    .seq = CheckpointNumber(details["seq"]),
                    .head = details["head"],
                    .time = entry.TimeText(),
                    .key_id = details["keyId"],
                    .signature = details["sig"]};
}

absl::StatusOr<engine::AuditDraft> SignedHead::SignWith(const Ed25519Key& key) const {
  engine::AuditDraft entry{.actor = "halo-server",
                           .action = kCheckpointAction,
                           .details = {{"seq", std::to_string(seq)}, {"head", head}}};
  RETURN_IF_ERROR(AddSignature(*this, key, CheckpointText(*this), entry));
  return entry;
}

absl::Status SignedHead::SignRemoval(const Ed25519Key& key, engine::Timestamp at,
                                     engine::AuditDraft& entry) const {
  auto& details = entry.details;
  const std::string text =
      entry.action == projections::kAuditCutAction
          ? absl::StrFormat("halos.audit.retention.v3\n%s\n%d\n%s\n%s\n%s\n%s", log, since,
                            details["through"], details["throughHash"], details["cutoff"],
                            engine::FormatTimestamp(at))
          : ErasureText(log, std::to_string(since), details);
  return AddSignature(*this, key, text, entry);
}

bool SignedHead::IsSignedBy(const Ed25519Key& key) const {
  const std::string bytes = DecodeBase64(signature).value_or("");
  return GUARD("heads.signature", key.Verifies(CheckpointText(*this), bytes));
}

bool IsErasureSignedBy(const engine::AuditDraft& erasure, const Ed25519Key& key) {
  auto details = erasure.details;
  return key.Verifies(ErasureText(details["log"], details["since"], details),
                      DecodeBase64(details["sig"]).value_or(""));
}

std::string SigningKeyId(const Ed25519Key& key) {
  const std::string der_prefix = *engine::FromHex("302a300506032b6570032100");  // RFC 8410
  return "sha256:" + engine::ToHex(engine::Sha256Of(der_prefix + key.PublicBytes()));
}

}  // namespace api
