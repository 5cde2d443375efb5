#include "tests/control_plane/import/redacted_chain.h"

#include <absl/strings/str_format.h>

#include "api/control/audit/export/signed_head.h"
#include "api/identity/base64.h"
#include "projections/audit_redaction.h"
#include "tests/control_plane/plane.h"

namespace plane {
namespace {

constexpr engine::Timestamp kRedactedChainTime{1'600'000'000'000'000};
constexpr char kRedactedChainLog[] = "00112233445566778899aabbccddeeff";

api::Ed25519Key RedactedChainKey(const std::string& name) {
  return Must(api::Ed25519Key::FromPrivatePem(PrivateKeyPem(name)));
}

}  // namespace

std::string RedactedChain::Add(engine::AuditDraft what) {
  payloads.push_back(engine::EncodeAuditEntry(
      {.seq = engine::Position{payloads.size() + 1},
       .time = kRedactedChainTime,
       .what = std::move(what),
       .prev = payloads.empty() ? "" : projections::AuditLink(payloads.back())}));
  return engine::AuditHash(payloads.back());
}

std::string RedactedChain::Redact(std::size_t seq, const std::string& from, const std::string& to) {
  std::string& line = payloads.at(seq - 1);
  if (line.ends_with(R"("hash":""})")) {
    line.insert(line.size() - 2, engine::AuditHash(line));
    line.insert(line.rfind(R"("prev":)"), R"("redacted":true,)");
  }
  line.replace(line.find(from), from.size(), to);
  return absl::StrFormat("%d:%s", seq, engine::AuditHash(line));
}

void RedactedChain::Vouch(const std::string& list, const std::string& key_name) {
  engine::AuditDraft entry{.actor = "root",
                           .action = "subject.erase",
                           .details = {{"redacted", list}, {"subject", "erased-1"}}};
  if (!key_name.empty()) {
    const std::string text = absl::StrFormat("halos.audit.erase.v3\n%s\n%d\nerased-1\n%s",
                                             kRedactedChainLog, since, list);
    entry.details.insert({{"log", kRedactedChainLog},
                          {"since", std::to_string(since)},
                          {"sig", api::EncodeBase64(Must(RedactedChainKey(key_name).Sign(text)))}});
  }
  Add(entry);
}

void RedactedChain::Sign() {
  const api::SignedHead head{.log = kRedactedChainLog,
                             .since = since,
                             .seq = payloads.size(),
                             .head = projections::AuditLink(payloads.back()),
                             .time = engine::FormatTimestamp(kRedactedChainTime)};
  Add(Must(head.SignWith(RedactedChainKey("audit"))));
}

std::string RedactedChain::Text(std::size_t through) const {
  std::string text;
  for (std::size_t i = 0; i < std::min(through, payloads.size()); ++i) {
    text += projections::AuditLine(payloads[i]) + "\n";
  }
  return text;
}

}  // namespace plane
