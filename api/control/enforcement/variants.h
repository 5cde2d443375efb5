// The variant that a user gets while kills count. Thread-safe; never blocks.

#pragma once

#include "api/policy/policy.h"
#include "projections/kill_list.h"

namespace api {

struct ServedVariant {
  const policy::Variant* variant = nullptr;  // Null if the user gets none.
  bool is_killed = false;
};

// Returns null if the experiment has no control.
const policy::Variant* ControlOf(const policy::Experiment& experiment);

// A killed experiment gives its control to everybody. `ring` is null if no ring takes the user.
ServedVariant VariantServedTo(std::string_view user, const policy::Ring* ring,
                              const policy::Experiment& experiment,
                              const projections::ProvenKillList& kills);

}  // namespace api
