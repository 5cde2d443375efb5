// Adapters may have seen a generation that the store has lost, so no other spec may get it.

#include <algorithm>

#include "engine/base/guard.h"
#include "projections/recovery.h"
#include "projections/resources/rules.h"

namespace projections {

void RaiseGeneration(ResourceState& state, const Recovery* recovery) {
  const auto* listed =
      GUARD("recovery.lost-generation", recovery == nullptr) || recovery->writes().empty()
          ? nullptr
          : recovery->FindWrite(LostWrite::IdOf(schemas::kResourcesStream, state.id));
  if (listed != nullptr) {
    const LostWrite write = LostWrite::From(*listed);
    if (const auto lost = schemas::DecodeAs<schemas::Resource>(write.payload); lost.ok()) {
      state.generation = std::max(state.generation, (*lost)->generation());
    }
  }
  ++state.generation;
}

}  // namespace projections
