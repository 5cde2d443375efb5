// A record as the data of an event. docs/watch.md lists the members.
//
// Pure functions; thread-safe, never block.

#pragma once

#include <string>

#include "engine/backend/journal.h"
#include "engine/state/view.h"
#include "projections/registry.h"

namespace api {

// `"position":7,"tx":5,`: what only operators see.
void AppendPlace(const engine::Record& record, std::string& out);

// The other members of the object, without its braces; the same for all who see the record. One
// line. A record that cannot be decoded shows an `error`: it has been folded, so that is a bug.
std::string EventText(const engine::Record& record, const engine::Catalogue& catalogue,
                      const projections::Registry& registry);

}  // namespace api
