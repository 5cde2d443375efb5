// Entries that Halos has edited to erase a person. Halo imports them, and never makes one.
//
// Such an entry states the hash that it had before, so its bytes prove nothing. It counts only if a
// later entry vouches for them. The rules are in docs/reference/formats/audit.md. Nothing blocks.

#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include <absl/status/status.h>

#include "engine/audit/audit_chain.h"

namespace projections {

inline constexpr char kEraseAction[] = "subject.erase";
// This detail of an erasure lists the redacted entries, as `seq:digest` with commas.
inline constexpr char kRedactedDetail[] = "redacted";

// Whether the payload ends as that of a redacted entry does.
bool IsRedacted(std::string_view payload);
// Returns the hash by which the next entry, a signed head or a cut names this one. Unlike
// engine::AuditHash, it does not reveal that a redacted entry was edited.
std::string AuditLink(std::string_view payload);
// Returns the entry as answers and copies show it, with its hash filled in.
std::string AuditLine(std::string_view payload);

// Judges the redacted entries of a chain while it is read. The caller checks the links. One thread.
class AuditRedactions {
 public:
  // Takes the next entry or a repeat of an earlier one. Returns whether it vouches for an entry.
  bool Take(std::uint64_t seq, const engine::AuditDraft& what, std::string_view payload);

  // Fails with kDataLoss if there is a redacted entry that nothing so far vouches for.
  absl::Status Check() const;

  // The number of redacted entries that are vouched for.
  std::size_t count() const { return vouched_seqs_.size(); }

 private:
  std::map<std::string, std::uint64_t> waiting_;  // Each `seq:digest` has its seq.
  std::set<std::string> vouched_;
  std::set<std::uint64_t> vouched_seqs_;
  std::uint64_t first_of_halo_ = UINT64_MAX;  // The first entry that covers records.
};

}  // namespace projections
