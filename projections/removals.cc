#include "projections/removals.h"

#include <algorithm>
#include <string>

#include "engine/base/guard.h"
#include "projections/devices/devices.h"
#include "projections/devices/reports.h"
#include "projections/devices/sightings.h"
#include "projections/people/effects.h"
#include "projections/people/requests.h"

namespace projections {
namespace {

// A write of this key then never shares a batch with the removal, even if the key is new.
void ClaimKey(engine::StreamId stream, std::string_view key, engine::Footprint& footprint) {
  footprint.Read(FactOf(stream, key));
  footprint.Write(FactOf(stream, key));
}

template <class Image, class Table>
absl::Status RemoveKeyIfStored(const engine::DecideContext& context, std::string_view key,
                               std::vector<engine::RecordDraft>& records) {
  ASSIGN_OR_RETURN(const Image* image, engine::ImageIn<Image>(context.view));
  ClaimKey(Image::kStream, key, context.footprint);
  if (const auto* entry = image->template Lookup<Table>(key)) {
    records.push_back(DraftRemoval(Image::kStream, key, entry->position(), context.footprint));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status DraftDeviceRemoval(const engine::DecideContext& context, std::string_view id,
                                std::vector<engine::RecordDraft>& records) {
  RETURN_IF_ERROR((RemoveKeyIfStored<Devices, DeviceTable>(context, id, records)));
  RETURN_IF_ERROR((RemoveKeyIfStored<Devices, DeviceRevocationTable>(
      context, DeviceRevocationTable::KeyFor(id), records)));
  RETURN_IF_ERROR((RemoveKeyIfStored<Sightings, SightingTable>(context, id, records)));
  return DraftHostRemoval(context, std::string(kDeviceHostPrefix).append(id), records);
}

absl::Status DraftHostRemoval(const engine::DecideContext& context, std::string_view host,
                              std::vector<engine::RecordDraft>& records) {
  ASSIGN_OR_RETURN(const auto* reports, engine::ImageIn<Reports>(context.view));
  const HostEntry* entry = reports->Find(host);
  const std::uint64_t next = entry == nullptr ? 0 : entry->table().number() + 1;
  ClaimKey(Reports::kStream, ReportKey(host, next), context.footprint);
  // The renewals go first, so no floor leaves one behind an older report than its own.
  for (std::size_t slot = 0; entry != nullptr && slot < kHostRenewalsKept; ++slot) {
    const engine::Position position = entry->renewals.slots[slot];
    if (GUARD_AGAINST("removal.host-renewals", position != engine::Position::kBeforeFirst)) {
      records.push_back(
          DraftRemoval(Reports::kStream, HostRenewalKey(host, slot), position, context.footprint));
    }
  }
  for (std::size_t slot = 0; entry != nullptr && slot < kReportsKept; ++slot) {
    if (entry->slots[slot] != engine::Position::kBeforeFirst) {
      records.push_back(DraftRemoval(Reports::kStream, ReportKey(host, slot), entry->slots[slot],
                                     context.footprint));
    }
  }
  return absl::OkStatus();
}

absl::Status DraftRequestRemoval(const engine::DecideContext& context, std::string_view id,
                                 std::vector<engine::RecordDraft>& records) {
  return RemoveKeyIfStored<Requests, AccessRequestTable>(context, id, records);
}

absl::StatusOr<bool> HasPendingEffect(const engine::DecideContext& context,
                                      std::string_view request) {
  ASSIGN_OR_RETURN(const auto* effects, engine::ImageIn<Effects>(context.view));
  context.footprint.ReadPrefix(FactOf(Effects::kStream, ""));
  return std::ranges::any_of(effects->Pending(), [request](const schemas::Effect* effect) {
    return schemas::Text(effect->target()) == request;
  });
}

absl::StatusOr<bool> IsDeviceStored(const engine::DecideContext& context, std::string_view id) {
  ASSIGN_OR_RETURN(const auto* devices, engine::ImageIn<Devices>(context.view));
  context.footprint.Read(FactOf(Devices::kStream, id));
  return devices->Find(id) != nullptr;
}

}  // namespace projections
