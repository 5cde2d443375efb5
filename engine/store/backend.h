// Chooses and opens the backend that a program names by a text.

#pragma once

#include "engine/backend/engine.h"
#include "engine/backend/load.h"
#include "engine/store.h"

namespace engine::inline libhalo {

inline constexpr std::string_view kInMemory = ":memory:";

// Gives a store in this process the machine's clock, unless it has one. OpenBackendAt needs that.
StoreOptions WithClockOf(const std::string& where, StoreOptions options);

// Works as Store::Open describes. It adds the streams of `catalogue` that the store lacks, and
// gives empty ones their names from there.
absl::StatusOr<std::shared_ptr<Engine>> OpenBackendAt(const std::string& where,
                                                      const Catalogue& catalogue,
                                                      const StoreOptions& options);

// Fails as OpenBackendAt does, and with TargetNotEmptyError.
absl::StatusOr<std::unique_ptr<Loader>> BeginLoadAt(const std::string& where,
                                                    const Catalogue& catalogue,
                                                    const StoreOptions& options);

// Changes nothing. The engine's catalogue may lack streams of `wanted`.
absl::StatusOr<std::shared_ptr<Engine>> OpenBackendForReading(const std::string& where,
                                                              const Catalogue& wanted,
                                                              const StoreOptions& options);

}  // namespace engine::inline libhalo
