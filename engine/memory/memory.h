// The memory backend: every seam in process. The reference model of the conformance suite, the
// fast double of tests, and what `halo-server serve --memory` runs on.
//
// Keeps every row for ever; nothing survives the process.

#pragma once

#include <memory>

#include "engine/backend/engine.h"
#include "engine/base/clock.h"

namespace engine::memory::inline libhalo {

// REQUIRES: `catalogue` is ascending by stream number. `clock` outlives the engine: it is the
// store's clock. Leases expire by `lease_clock`, if that is given.
std::unique_ptr<Engine> Open(Catalogue catalogue, const Clock& clock = SystemClock(),
                             const Clock* lease_clock = nullptr);

}  // namespace engine::memory::inline libhalo
