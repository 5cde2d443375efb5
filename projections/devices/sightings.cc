#include "projections/devices/sightings.h"

#include "engine/base/guard.h"

namespace projections {

std::optional<engine::Timestamp> Sightings::LastOf(std::string_view device) const {
  const auto* entry = Lookup<SightingTable>(device);
  return entry == nullptr ? std::nullopt : std::optional(engine::Timestamp{entry->table().at()});
}

std::optional<engine::RecordDraft> DraftSighting(const Sightings& sightings,
                                                 std::string_view device, engine::Timestamp at,
                                                 engine::Footprint& footprint) {
  const auto* last = sightings.Lookup<SightingTable>(device);
  if (!GUARD("sightings.rare",
             last == nullptr || at.micros - last->table().at() >= kSightingInterval.count())) {
    return std::nullopt;
  }
  flatbuffers::FlatBufferBuilder body;
  const auto table = schemas::CreateSighting(body, body.CreateString(device), at.micros);
  return DraftPut(Sightings::kStream, device, PositionOf(last), schemas::Encode(body, table),
                  footprint);
}

}  // namespace projections
