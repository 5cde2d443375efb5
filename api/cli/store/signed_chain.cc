#include "api/cli/store/signed_chain.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/cli/core/terminal.h"
#include "api/cli/store/audit_copy.h"
#include "api/common/json.h"
#include "api/common/terminal_text.h"
#include "api/common/text_file.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

absl::Status BadEntry(std::uint64_t seq, const std::string& what) {
  return absl::DataLossError(absl::StrFormat("audit entry %d: %s", seq, what));
}

}  // namespace

absl::Status SignedChain::TrustKeys(const std::vector<std::string>& paths) {
  for (const std::string& path : paths) {
    ASSIGN_OR_RETURN(const std::string pem, ReadTextFile(path));
    std::size_t block = 0;
    do {
      const auto key = Ed25519Key::FromPublicPem(std::string_view(pem).substr(block));
      if (!key.ok()) {
        return absl::FailedPreconditionError(path + " must hold Ed25519 public keys in PEM");
      }
      keys_.push_back(*key);
      block = pem.find("-----BEGIN", block + 1);
    } while (block != std::string::npos);
  }
  return absl::OkStatus();
}

absl::Status SignedChain::Take(const ExportedEntry& entry) {
  TakeRedactions(entry);
  if (first_ == 0) {
    first_ = entry.seq;
  } else if (entry.seq >= first_ && entry.seq <= last_) {
    return GUARD("heads.repeat", HasHash(entry.seq, entry.hash))
               ? absl::OkStatus()
               : BadEntry(entry.seq, "it differs from an earlier entry with this seq");
  } else if (entry.seq != last_ + 1) {
    return BadEntry(entry.seq, absl::StrFormat("seq %d was expected", last_ + 1));
  } else if (!GUARD("heads.link", entry.prev == head_)) {
    return BadEntry(entry.seq, "prev is not the hash of the entry before");
  }
  start_.Take(entry.seq, entry.time, entry.what, entry.prev);
  last_ = entry.seq;
  head_ = entry.hash;
  std::ranges::copy(*engine::FromHex(entry.hash), hashes_.emplace_back().begin());
  uncut_times_.push_back(entry.time);
  RETURN_IF_ERROR(CheckCut(entry));
  const std::optional<SignedHead> head = SignedHead::In(entry);
  return head ? CheckHead(entry, *head) : absl::OkStatus();
}

// A repeat counts too, because a sink may have got the entry before it was redacted.
void SignedChain::TakeRedactions(const ExportedEntry& entry) {
  if (!redactions_.Take(entry.seq, entry.what, entry.is_redacted ? entry.line : std::string())) {
    return;
  }
  const auto has_signed = std::bind_front(IsErasureSignedBy, entry.what);
  if (keys_.empty() ? !entry.what.details.contains("sig")
                    : std::ranges::none_of(keys_, has_signed)) {
    unsigned_voucher_ = std::max(unsigned_voucher_, entry.seq);
  }
}

absl::Status SignedChain::CheckSignedRedactions() const {
  RETURN_IF_ERROR(redactions_.Check());
  const bool is_before_signing =
      newest_ && unsigned_voucher_ < signed_since_ && unsigned_voucher_ <= newest_->seq;
  return GUARD("redaction.signed", unsigned_voucher_ == 0 || is_before_signing)
             ? absl::OkStatus()
             : BadEntry(unsigned_voucher_,
                        "it vouches for redacted entries, but no given key has signed it, and no "
                        "signed head shows that it is from before signing began");
}

// A copy still has the entries that a cut took from the store, so it shows a false cut.
absl::Status SignedChain::CheckCut(const ExportedEntry& entry) {
  const auto cut = projections::AuditCut::In(entry.seq, entry.time, entry.what);
  if (!cut || !cut->is_own || cut->through < first_) {
    return absl::OkStatus();
  }
  projections::CutEvidence found{.has_other_hash = !HasHash(cut->through, cut->through_hash)};
  for (; uncut_times_.size() > last_ - cut->through; uncut_times_.pop_front()) {
    found.has_entry_after_cutoff |= !GUARD("heads.young-cut", uncut_times_.front() <= cut->cutoff);
  }
  return found.Fault().empty() ? absl::OkStatus() : BadEntry(entry.seq, std::string(found.Fault()));
}

absl::Status SignedChain::CompareWithHeadsIn(const std::string& path) {
  bool has_compared = false;
  RETURN_IF_ERROR(ReadAuditCopy(path, [&](const ExportedEntry& entry) {
    const std::optional<SignedHead> head = SignedHead::In(entry);
    has_compared = has_compared || (head && head->seq >= first_);
    return head ? CheckHead(entry, *head) : absl::OkStatus();
  }));
  return has_compared ? absl::OkStatus()
                      : absl::DataLossError(path + " has no signed head for these entries");
}

absl::Status SignedChain::CheckHead(const ExportedEntry& entry, const SignedHead& head) {
  const auto has_signed = [&head](const Ed25519Key& key) { return head.IsSignedBy(key); };
  if (!keys_.empty() && std::ranges::none_of(keys_, has_signed)) {
    return BadEntry(entry.seq, "no given key verifies its signature; it names " + head.key_id +
                                   ", so add a --public-key-file for that key");
  }
  // The checkpoint follows the head that it signs, so a whole chain goes beyond that head.
  if (!GUARD("heads.cut-off", head.seq < last_)) {
    return absl::DataLossError(absl::StrFormat(
        "the tail was cut off: the chain ends at seq %d, but entry %d signed seq %d at %s", last_,
        entry.seq, head.seq, head.time));
  }
  if (head.seq < first_) {
    return absl::OkStatus();
  }
  if (!GUARD("heads.match", HasHash(head.seq, head.head))) {
    return BadEntry(head.seq, "the chain up to here is not the one signed at " + head.time);
  }
  signed_since_ = std::min(signed_since_, head.since);
  if (!newest_ || newest_->seq < head.seq) {
    newest_ = head;
  }
  return absl::OkStatus();
}

bool SignedChain::HasHash(std::uint64_t seq, const std::string& hash) const {
  const Hash& known = hashes_.at(seq - first_);
  return engine::ToHex({known.data(), known.size()}) == hash;
}

std::string SignedHeadText(const SignedHead& head) {
  return absl::StrFormat("signed through seq %d at %s (log %s, signing since seq %d)", head.seq,
                         head.time, Printable(head.log), head.since);
}

std::string SignedHeadJson(const SignedHead& head) {
  return R"("signedHead":)" + PrintableJson(CanonicalJson(JsonObject{{"log", head.log},
                                                                     {"since", head.since},
                                                                     {"seq", head.seq},
                                                                     {"head", head.head},
                                                                     {"time", head.time}}));
}

}  // namespace api::cli
