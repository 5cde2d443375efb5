// Imports and exports the resources of a HyperFleet database (docs/operate/import.md). Calls block.

#pragma once

#include "api/import/import.h"
#include "engine/backend/sql.h"
#include "projections/registry.h"
#include "projections/statuses/state.h"

namespace api::importing {

// An orphan names an owner or a reference that does not exist. Earlier releases imported orphans,
// and an export must still read them back.
enum class Orphans { kRefuse, kAccept };

// The arguments must outlive the source. The registry orders conditions, which rows do not.
Source HyperFleetSource(engine::SqlTransaction& database, const projections::Registry& registry,
                        Orphans orphans = Orphans::kRefuse);

// Fills empty tables with the resources of `store`, reads them back, and commits unless this is a
// dry run.
absl::StatusOr<Report> ExportToHyperFleet(const Source& store, engine::SqlTransaction& database,
                                          const projections::Registry& registry, bool is_dry_run);

// Puts conditions into the order in which a server shows them.
void SortConditions(const projections::EntityDescriptor* kind,
                    projections::ConditionStates& conditions);

}  // namespace api::importing
