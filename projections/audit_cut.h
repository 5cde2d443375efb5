// The cut of the audit: retention removes a prefix of the chain, after an entry has said so.
//
// A chain that starts later than seq 1 verifies only if such an entry follows. The rules are in
// docs/reference/formats/audit.md. Nothing here blocks.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <absl/status/status.h>

#include "engine/audit/audit_chain.h"

namespace projections {

inline constexpr char kAuditCutAction[] = "audit.retention";
// The actor of what retention does.
inline constexpr char kRetentionActor[] = "halo-server";
// No cut verifies whose cutoff lies less than this before its entry.
inline constexpr std::chrono::hours kMinAuditRetention(720);

// What an entry `audit.retention` says.
struct AuditCut {
  // Returns nothing unless entry `seq`, written at `time`, is a cut that keeps the rules.
  static std::optional<AuditCut> In(std::uint64_t seq, engine::Timestamp time,
                                    const engine::AuditDraft& what);
  engine::AuditDraft Draft() const;

  std::uint64_t through = 0;  // The last entry that goes.
  std::string through_hash = {};
  engine::Timestamp cutoff = {};  // No entry that goes is later.
  std::uint64_t seq = 0;          // Of the entry that says so.
  // False for an entry imported from Halos, which explains a late start but hides nothing.
  bool is_own = true;
};

// What a reader finds in the entries that a cut names, as far as it still has them.
struct CutEvidence {
  // Says why the cut is false, or returns an empty text.
  std::string_view Fault() const;

  bool has_other_hash = false;
  bool has_entry_after_cutoff = false;
};

// Judges the start of a chain while it is read. The caller checks the links. One thread.
class AuditStart {
 public:
  // Takes the next entry.
  void Take(std::uint64_t seq, engine::Timestamp time, const engine::AuditDraft& what,
            std::string_view prev);
  void Take(const engine::AuditEntry& entry) {
    Take(engine::Raw(entry.seq), entry.time, entry.what, entry.prev);
  }

  // Fails with kDataLoss if entries are missing that no cut so far accounts for.
  absl::Status Check() const;

  // The seq of the first entry; zero before there is one.
  std::uint64_t first() const { return first_; }
  // The earliest cut that accounts for the missing entries; empty if none is missing.
  const std::optional<AuditCut>& cut() const { return cut_; }

 private:
  std::uint64_t first_ = 0;
  std::string prev_;
  std::optional<AuditCut> cut_;
};

}  // namespace projections
