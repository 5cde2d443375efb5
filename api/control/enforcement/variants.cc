#include "api/control/enforcement/variants.h"

#include <algorithm>

#include "api/policy/assign.h"
#include "engine/base/guard.h"

namespace api {

const policy::Variant* ControlOf(const policy::Experiment& experiment) {
  const auto control = std::ranges::find_if(experiment.variants, &policy::Variant::control);
  return control == experiment.variants.end() ? nullptr : &*control;
}

ServedVariant VariantServedTo(std::string_view user, const policy::Ring* ring,
                              const policy::Experiment& experiment,
                              const projections::ProvenKillList& kills) {
  if (GUARD_AGAINST("enforce.killed-experiment", kills.Find(experiment.name) != nullptr)) {
    return {ControlOf(experiment), true};
  }
  return {ring == nullptr ? nullptr : policy::VariantOf(experiment, user, ring->name)};
}

}  // namespace api
