// AuditDebts stores the audit entries of changes that were committed while the audit log was
// unavailable (SpecialHandling::outlives_audit). A debt commits with its change, and it is removed
// in the transaction that appends its entry, so each entry is sealed exactly once.

#pragma once

#include <cstddef>
#include <vector>

#include "engine/write/command.h"

namespace engine::inline libhalo {

// This detail of a late entry holds the time of the change.
inline constexpr char kOwedSinceDetail[] = "owedSince";

// The engine knows no record types, so the owner of the schemas implements this. Thread-safe; never
// blocks.
class AuditDebts {
 public:
  struct Debt {
    AuditDraft entry;
    RecordDraft removal;
  };

  virtual ~AuditDebts() = default;

  virtual StreamId stream() const = 0;
  // Returns the record that stores `entry` at `position` of the stream.
  virtual RecordDraft Owe(const AuditDraft& entry, Position position) const = 0;
  // Returns up to `limit` debts, oldest first; none if the view lacks a healthy stream.
  virtual std::vector<Debt> Oldest(const View& view, std::size_t limit) const = 0;
};

}  // namespace engine::inline libhalo
