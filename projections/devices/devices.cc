#include "projections/devices/devices.h"

#include <algorithm>

namespace projections {

const DeviceEntry* Devices::Find(std::string_view id) const {
  return Lookup<DeviceTable>(id);
}

const DeviceEntry* Devices::WithToken(std::string_view token_hash) const {
  const auto found = DeviceTable::ByToken::Find(*this, token_hash);
  return found.empty() ? nullptr : found[0];
}

std::vector<const schemas::Device*> Devices::All() const {
  std::vector<const schemas::Device*> devices;
  for (const auto& row : tree<ByRecordKey<DeviceEntry>>()) {
    devices.push_back(&row.entry->table());
  }
  return devices;
}

std::vector<const schemas::Device*> Devices::OfUser(std::string_view canonical_user) const {
  std::vector<const schemas::Device*> devices;
  for (const DeviceEntry* entry : DeviceTable::ByUser::Find(*this, canonical_user)) {
    devices.push_back(&entry->table());
  }
  std::ranges::sort(devices, {}, [](const auto* device) { return schemas::Text(device->id()); });
  return devices;
}

bool Devices::IsRevoked(std::string_view id) const {
  return Lookup<DeviceRevocationTable>(DeviceRevocationTable::KeyFor(id)) != nullptr;
}

engine::RecordDraft DraftDevice(const NewDevice& device, engine::Footprint& footprint) {
  flatbuffers::FlatBufferBuilder body;
  const auto id = body.CreateString(device.id);
  const auto user = body.CreateSharedString(device.user);
  const auto canonical = body.CreateSharedString(device.canonical_user);
  const auto groups = body.CreateVectorOfStrings(device.groups);
  const auto hash = body.CreateString(device.token_hash);
  const auto table = schemas::CreateDevice(body, id, user, canonical, groups, hash,
                                           device.created_at.micros, device.expires_at.micros);
  return DraftPut(Devices::kStream, device.id, engine::Position::kBeforeFirst,
                  schemas::Encode(body, table), footprint);
}

engine::Proposal ProposeRevocation(const Devices& devices, const schemas::Device& device,
                                   const std::string& by, engine::Footprint& footprint) {
  const std::string id = device.id()->str();
  if (devices.IsRevoked(id)) {
    return {};
  }
  flatbuffers::FlatBufferBuilder body;
  const auto revoked = body.CreateString(id);
  const auto table = schemas::CreateDeviceRevocation(body, revoked, body.CreateString(by));
  engine::Proposal proposal;
  proposal.records.push_back(DraftPut(Devices::kStream, DeviceRevocationTable::KeyFor(id),
                                      engine::Position::kBeforeFirst, schemas::Encode(body, table),
                                      footprint));
  proposal.audit = {.actor = by,
                    .action = "device.revoke",
                    .target = id,
                    .details = {{"user", device.user()->str()}}};
  return proposal;
}

}  // namespace projections
