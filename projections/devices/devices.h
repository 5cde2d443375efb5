// Devices: enrolled machines and their revocations.
//
// Only enrollment and revocation write this stream, each under a key of its own. So no sighting or
// report can revive a device, however late it comes.

#pragma once

#include <string>
#include <vector>

#include "projections/keyed/drafts.h"
#include "projections/keyed/text_index.h"
#include "schemas/fleet_generated.h"
#include "schemas/streams.h"

namespace projections {

using DeviceEntry = KeyedEntry<schemas::Device>;

struct DeviceTable : TableSpec<schemas::Device> {
  using ByToken = TextIndex<State, &State::token_hash>;
  using ByUser = TextIndex<State, &State::canonical_user>;
  using Orders = std::tuple<ByRecordKey<Entry>, ByToken, ByUser>;
  static std::string_view KeyOf(const State& state) { return schemas::Text(state.id()); }
};
struct DeviceRevocationTable : TableSpec<schemas::DeviceRevocation> {
  static std::string KeyFor(std::string_view device) { return "revoked/" + std::string(device); }
  static std::string KeyOf(const State& state) { return KeyFor(schemas::Text(state.device())); }
};
struct DeviceStream : RemovableStream<DeviceTable, DeviceRevocationTable> {
  static constexpr std::string_view kNoun = "device";
};

inline bool HasExpired(const schemas::Device& device, engine::Timestamp now) {
  return now.micros >= device.expires_at();
}

enum class DeviceStatus { kLive, kRevoked, kExpired };

struct Devices : KeyedImage<DeviceStream> {
  static constexpr engine::StreamId kStream = schemas::kDevicesStream;
  // Lists may be stale. Authentication and posture take a proven view.
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;

  // These two return null if there is no such device. It may be revoked or have expired.
  const DeviceEntry* Find(std::string_view id) const;
  const DeviceEntry* WithToken(std::string_view token_hash) const;
  // These two sort by id.
  std::vector<const schemas::Device*> All() const;
  std::vector<const schemas::Device*> OfUser(std::string_view canonical_user) const;

  bool IsRevoked(std::string_view id) const;
  DeviceStatus StatusOf(const schemas::Device& device, engine::Timestamp now) const {
    if (IsRevoked(schemas::Text(device.id()))) {
      return DeviceStatus::kRevoked;
    }
    return HasExpired(device, now) ? DeviceStatus::kExpired : DeviceStatus::kLive;
  }
  bool IsLive(const schemas::Device& device, engine::Timestamp now) const {
    return StatusOf(device, now) == DeviceStatus::kLive;
  }
};

struct NewDevice {
  std::string id;
  std::string user;
  std::string canonical_user;
  std::vector<std::string> groups;
  std::string token_hash;
  engine::Timestamp created_at;
  engine::Timestamp expires_at;
};
engine::RecordDraft DraftDevice(const NewDevice& device, engine::Footprint& footprint);

// The proposal is empty if the device is revoked already.
engine::Proposal ProposeRevocation(const Devices& devices, const schemas::Device& device,
                                   const std::string& by, engine::Footprint& footprint);

}  // namespace projections
