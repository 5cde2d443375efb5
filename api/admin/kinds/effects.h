// Says what a new definition of a kind would do to its stored resources (docs/fleet/kinds.md).
// Thread-safe; blocks, and takes time in proportion to the kind's resources.

#pragma once

#include "api/dispatch/kind_catalog.h"

namespace api {

struct ForecastOptions {
  engine::Deadline stop;  // The resources that are left then are counted as unchecked.
  bool has_tenants = false;
  bool validates_specs = true;  // Otherwise `refused` lists no resource.
};

// Returns the members `refused` and `effects` of a dry run's answer. They cover all tenants, so
// they are only for an admin. Fails as the view's streams do, and as KindCatalog::WithChange.
absl::StatusOr<JsonObject> ForecastKindChange(KindCatalog& catalog, const engine::View& view,
                                              const KindDefinition& definition,
                                              const ForecastOptions& options);

// Returns why the change must wait for a confirmation, or an empty text. `confirmed` has types of
// effects.
std::string UnconfirmedEffects(const JsonObject& forecast,
                               const std::vector<std::string_view>& confirmed);

}  // namespace api
