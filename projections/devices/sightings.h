// Sightings: when each device last used its token, to within ten minutes.

#pragma once

#include <optional>

#include "projections/keyed/drafts.h"
#include "schemas/fleet_generated.h"
#include "schemas/streams.h"

namespace projections {

inline constexpr std::chrono::microseconds kSightingInterval = std::chrono::minutes(10);

struct SightingTable : TableSpec<schemas::Sighting> {
  static std::string_view KeyOf(const State& state) { return schemas::Text(state.device()); }
};
struct SightingStream : RemovableStream<SightingTable> {
  static constexpr std::string_view kNoun = "sighting";
};

struct Sightings final : KeyedImage<SightingStream> {
  static constexpr engine::StreamId kStream = schemas::kSightingsStream;
  static constexpr engine::Freshness kNeeds = engine::Freshness::kCached;

  std::optional<engine::Timestamp> LastOf(std::string_view device) const;
};

// Returns nothing unless `at` is at least kSightingInterval after the stored sighting.
std::optional<engine::RecordDraft> DraftSighting(const Sightings& sightings,
                                                 std::string_view device, engine::Timestamp at,
                                                 engine::Footprint& footprint);

}  // namespace projections
