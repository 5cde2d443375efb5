#include "api/fleet/handlers.h"
#include "api/fleet/posture.h"
#include "api/fleet/view.h"
#include "api/identity/user_id.h"
#include "api/policy/assign.h"

namespace api {
namespace {

Response DeviceNotFound() {
  return ControlError(404, "device not found");
}

std::vector<const schemas::Device*> OldestFirst(std::vector<const schemas::Device*> devices) {
  std::ranges::stable_sort(devices, {}, &schemas::Device::created_at);
  return devices;
}

// Reads the earlier reports from the journal. Blocks.
absl::Status WriteReportHistory(engine::Journal& journal, const projections::HostEntry& host,
                                engine::Deadline deadline, JsonWriter& json) {
  WriteHostReport(host.table(), json);
  const std::uint64_t newest = host.table().number();
  for (std::uint64_t back = 1; back <= newest && back < projections::kReportsKept; ++back) {
    const engine::Position position = host.slots.at((newest - back) % projections::kReportsKept);
    ASSIGN_OR_RETURN(const auto rows,
                     journal.ReadStream(projections::Reports::kStream, position, 1, deadline));
    // The report may have been replaced and compacted since the view was taken.
    if (!rows.empty() && rows[0].position == position) {
      ASSIGN_OR_RETURN(const auto* report, schemas::DecodeAs<schemas::HostReport>(rows[0].payload));
      WriteHostReport(*report, json);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Decision> DecideDeviceRevocation(const Call& call,
                                                const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* devices, engine::ImageIn<projections::Devices>(context.view));
  const projections::DeviceEntry* device = devices->Find(call.request->PathParameter("id"));
  if (device == nullptr) {
    return Decision{DeviceNotFound()};
  }
  return Decision{.response = NoContent(),
                  .proposal = ProposeRevocation(*devices, device->table(), call.caller.actor,
                                                context.footprint),
                  .outlives_audit = true};
}

}  // namespace

Response ShowRing(const Call& call) {
  if (call.policy.good == nullptr) {
    return PolicyNotLoaded();
  }
  const Caller& caller = call.caller;
  const policy::Ring* ring = policy::RingOf(*call.policy.good, caller.actor, caller.groups);
  if (ring == nullptr) {
    return ControlError(409, "no ring assigned");
  }
  Response response;
  JsonWriter json(response.body);
  json.BeginObject();
  json.Key("ring").String(ring->name);
  json.Key("subject").String(caller.actor);
  json.Key("groups").Value(caller.groups.empty() ? JsonValue() : JsonTexts(caller.groups));
  json.EndObject();
  return response;
}

ReadAnswer ListDevices(const Call& call, const LatestView& view) {
  const absl::StatusOr<FleetView> state = FleetView::Of(view.ptr());
  if (!state.ok()) {
    return StoreFailure(*call.request, state.status());
  }
  return LongRead([state = *state](const auto& /*gone*/) {
    Response response;
    JsonWriter json(response.body);
    json.BeginArray();
    for (const schemas::Device* device : OldestFirst(state.devices->All())) {
      state.WriteDevice(*device, json);
    }
    json.EndArray();
    return response;
  });
}

ReadAnswer ShowDevice(const Fleet& fleet, const Call& call, const LatestView& view) {
  const absl::StatusOr<FleetView> state = FleetView::Of(view.ptr());
  if (!state.ok()) {
    return StoreFailure(*call.request, state.status());
  }
  const std::string_view id = call.request->PathParameter("id");
  const projections::DeviceEntry* device = state->devices->Find(id);
  if (device == nullptr) {
    return DeviceNotFound();
  }
  return LongRead(
      [&fleet, request = call.request, state = *state, device, id](const auto& /*gone*/) {
        Response response;
        JsonWriter json(response.body);
        state.WriteDeviceAndLast(device->table(), json.BeginObject());
        json.Key("history").BeginArray();
        if (const projections::HostEntry* host = state.reports->OfDevice(id)) {
          const absl::Status read =
              WriteReportHistory(fleet.store.journal(), *host, request->deadline(), json);
          if (!read.ok()) {
            return StoreFailure(*request, read);
          }
        }
        json.EndArray().EndObject();
        return response;
      });
}

ReadAnswer ListOwnDevices(const Fleet& fleet, const Call& call, const ProvenView& view) {
  const absl::StatusOr<FleetView> state = FleetView::Of(view.ptr());
  if (!state.ok()) {
    return StoreFailure(*call.request, state.status());
  }
  const std::string user = CanonicalUser(call.caller.actor);
  return WithPosture(fleet, call, *state, user, [state = *state, user](const Posture& posture) {
    Response response;
    JsonWriter json(response.body);
    json.BeginObject().Key("devices").BeginArray();
    for (const schemas::Device* device : OldestFirst(state.devices->OfUser(user))) {
      state.WriteDeviceAndLast(*device, json.BeginObject());
      json.Key("expired").Bool(projections::HasExpired(*device, engine::SystemClock().Now()));
      json.EndObject();
    }
    json.EndArray().Key("posture").Value(posture.ToJson()).EndObject();
    return response;
  });
}

Prepared PrepareDeviceRevocation(const Call& /*call*/) {
  return DecideDeviceRevocation;
}

}  // namespace api
