#include "api/control/recovery/revoked_devices.h"

#include <algorithm>

#include "api/control/recovery/redo.h"
#include "engine/base/guard.h"
#include "projections/audit.h"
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
