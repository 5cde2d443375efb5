// The stream `audit-debts` holds the audit entries that are still owed
// (engine/write/audit_debts.h).

#pragma once

#include <memory>

#include "engine/state/projection.h"
#include "engine/write/audit_debts.h"

namespace projections {

std::unique_ptr<engine::Projection> MakeAuditDebtsProjection();

// Writes and reads the stream for the committer. The object lives for ever.
const engine::AuditDebts& StoredAuditDebts();

// Returns how many entries `view` owes.
std::size_t CountAuditDebts(const engine::View& view);

}  // namespace projections
