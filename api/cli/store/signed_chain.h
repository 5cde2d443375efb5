// SignedChain checks audit entries against each other and against signed heads.

#pragma once

#include <array>
#include <deque>
#include <vector>

#include "api/control/audit/export/signed_head.h"
#include "projections/audit_cut.h"
#include "projections/audit_redaction.h"

namespace api::cli {

// One thread. It keeps 40 bytes for each entry. Failed checks are kDataLoss and name the seq.
class SignedChain {
 public:
  // Reads public keys from PEM files. Without any, signatures are not checked.
  absl::Status TrustKeys(const std::vector<std::string>& paths);

  // Takes the next entry, or an equal repeat of an earlier one. The first may have any seq.
  absl::Status Take(const ExportedEntry& entry);
  // Checks the chain so far against the signed heads in another copy, which may have gaps.
  absl::Status CompareWithHeadsIn(const std::string& path);
  // Checks that the chain so far vouches for its redacted entries. A signed head does not cover the
  // bytes of those, so an erasure must be signed itself unless it is from before signing began.
  absl::Status CheckSignedRedactions() const;

  // These are zero or empty until there is an entry.
  std::uint64_t first() const { return first_; }
  std::uint64_t last() const { return last_; }
  const std::string& head() const { return head_; }
  const projections::AuditStart& start() const { return start_; }
  const projections::AuditRedactions& redactions() const { return redactions_; }
  // Returns the signed head that covers most of the entries, if one covers any.
  const std::optional<SignedHead>& newest() const { return newest_; }

 private:
  using Hash = std::array<char, 32>;

  void TakeRedactions(const ExportedEntry& entry);
  absl::Status CheckHead(const ExportedEntry& entry, const SignedHead& head);
  absl::Status CheckCut(const ExportedEntry& entry);
  bool HasHash(std::uint64_t seq, const std::string& hash) const;

  std::vector<Ed25519Key> keys_;
  std::deque<Hash> hashes_;
  std::deque<engine::Timestamp> uncut_times_;  // Of the entries after the last cut.
  std::uint64_t first_ = 0;
  std::uint64_t last_ = 0;
  std::string head_;
  projections::AuditStart start_;
  projections::AuditRedactions redactions_;
  std::uint64_t unsigned_voucher_ = 0;       // The seq of the newest one.
  std::uint64_t signed_since_ = UINT64_MAX;  // The earliest `since` of any signed head.
  std::optional<SignedHead> newest_;
};

// These describe a verified head, as a line for people and as a member of a JSON object.
std::string SignedHeadText(const SignedHead& head);
std::string SignedHeadJson(const SignedHead& head);

}  // namespace api::cli
