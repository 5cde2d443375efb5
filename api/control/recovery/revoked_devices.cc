#include "api/control/recovery/revoked_devices.h"

#include <algorithm>

#include "api/control/recovery/redo.h"
#include "engine/base/guard.h"
#include "projections/audit.h"
#include "projections/fleet/devices.h"
#include "projections/people/sessions.h"

namespace api::recovery {

std::optional<engine::Timestamp> FindLostDeparture(const Comparison& comparison,
                                                   const std::string& user) {
  using projections::SessionRevocations;
  const auto epoch = KeptImage<SessionRevocations>(*comparison.kept).DeprovisionedEpochOf(user);
  const auto stored = KeptImage<SessionRevocations>(*comparison.now).DeprovisionedEpochOf(user);
  if (!epoch || GUARD("recovery.leavers-devices", epoch <= stored)) {
    return std::nullopt;
  }
  // An epoch is a minute ahead. Writes with this time sort before the revocation that stores it.
  return engine::Timestamp{*epoch / 1000 - 60'000'001};
}

std::vector<LostWrite> FindDevicesOfLeaver(const Comparison& comparison, const std::string& user) {
  using projections::Devices;
  const std::optional<engine::Timestamp> left_at = FindLostDeparture(comparison, user);
  std::vector<LostWrite> writes;
  const auto& devices = KeptImage<Devices>(*comparison.now);
  for (const schemas::Device* device : devices.OfUser(user)) {
    const std::string id = device->id()->str();
    if (left_at && KeptImage<Devices>(*comparison.kept).Find(id) == nullptr) {
      writes.push_back(
          {.action = "device.revoke",
           .target = id,
           .payload = devices.Find(id)->payload(),
           .by = projections::kScimActor,
           .at = *left_at,
           .user = user,
           .is_denial = true,
           .id = LostWrite::IdOf(Devices::kStream, projections::DeviceRevocationTable::KeyFor(id)),
           .lost_at = comparison.head.at});
    }
  }
  return writes;
}

void AddFactsFromAudit(std::span<const engine::ViewPtr> audits, std::vector<LostWrite>& writes) {
  constexpr std::string_view kAction = "device.revoke";
  if (std::ranges::count(writes, kAction, &LostWrite::action) == 0) {
    return;
  }
  std::map<std::string, engine::AuditEntry> entries;
  for (const engine::ViewPtr& audit : audits) {
    for (const auto& recent : KeptImage<projections::AuditTrail>(*audit).recent()) {
      if (const auto entry = engine::DecodeAuditEntry(recent.payload.view());
          entry.ok() && entry->what.action == kAction) {
        entries[entry->what.target] = *entry;
      }
    }
  }
  for (LostWrite& write : writes) {
    if (const auto entry = entries.find(write.target);
        write.action == kAction && entry != entries.end()) {
      std::map<std::string, std::string>& details = entry->second.what.details;
      write.at = engine::ParseTimestamp(details[kOriginalTime]).value_or(entry->second.time);
      write.reason = details["reason"];
    }
  }
}

}  // namespace api::recovery
