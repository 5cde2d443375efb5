// The names by which people search the audit for actors and devices. An entry has only an id, in
// the spelling of the identity provider. Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "engine/state/view.h"
#include "projections/audit_index.h"

namespace api {

// Returns the actor's canonical id and its part before the @, or for a service token also its name
// and its id.
std::vector<std::string> NamesOfActor(std::string_view actor);

// Lets the filter's `actor` be any of those names, or a display name of the directory. Lets its
// `about` be a user's id, a device's host name, or at least 8 characters from the start of a
// device's id. Letter case does not matter in any of them. `view` is of the main lane, and a
// damaged stream in it adds no names, because the audit must stay readable.
void AddOtherNames(const engine::View& view, projections::AuditFilter& filter);

}  // namespace api
