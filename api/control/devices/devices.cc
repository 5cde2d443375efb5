#include "api/common/json_fields.h"
#include "api/control/devices/handlers.h"
#include "api/control/devices/posture.h"
#include "api/control/devices/view.h"
#include "api/dispatch/listing.h"
#include "api/identity/user_id.h"
#include "api/policy/assign.h"
#include "api/policy/group_order.h"
#include "engine/backend/reader.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"
#include "projections/devices/host_renewals.h"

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
  const auto read = [&](engine::Position position) {
    return engine::ReadRowAt(journal, projections::Reports::kStream, position, deadline);
  };
  return ReadHostHistory(host, read,
                         [&json](const auto& report) { WriteHostReport(report, json); });
}

void WritePostureIfAsked(const Fleet& fleet, const Call& call, const FleetView& state,
                         const schemas::Device& device, JsonWriter& json) {
  if (QueryValue(*call.request, "posture") == "true" &&
      state.devices->IsLive(device, engine::SystemClock().Now())) {
    json.Key("posture").Value(PostureOfDevice(fleet, call, state, device).ToJson());
  }
}

Listing::Row DeviceRow(const FleetView& state, const schemas::Device& device, std::string_view sort,
                       std::size_t index) {
  Listing::Row row{.id = schemas::Text(device.id()), .index = index};
  if (sort == "user") {
    row.text = schemas::Text(device.canonical_user());
  } else if (sort == "lastSeen") {
    row.number = state.LastUse(device).value_or(engine::Timestamp{device.created_at()}).micros;
  } else {
    row.number = sort == "expiresAt" ? device.expires_at() : device.created_at();
  }
  return row;
}

absl::StatusOr<Decision> DecideDeviceRevocation(bool is_own_only, const std::string& reason,
                                                const Call& call,
                                                const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* devices, engine::ImageIn<projections::Devices>(context.view));
  const projections::DeviceEntry* device = devices->Find(call.request->PathParameter("id"));
  if (device == nullptr ||
      (is_own_only && !GUARD("device.own", schemas::Text(device->table().canonical_user()) ==
                                               CanonicalUser(call.caller.actor)))) {
    return Decision{DeviceNotFound()};
  }
  Decision decision{.response = NoContent(),
                    .proposal = ProposeRevocation(*devices, device->table(), call.caller.actor,
                                                  context.footprint),
                    .outlives_audit = true};
  if (decision.proposal.audit && !reason.empty()) {
    decision.proposal.audit->details["reason"] = reason;
  }
  return decision;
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
  const policy::Names groups = policy::GroupsForClients(call.policy.good.get(), caller.groups);
  json.Key("groups").Value(groups.empty() ? JsonValue() : JsonTexts(groups));
  json.EndObject();
  return response;
}

absl::StatusOr<Response> ListDevices(const Call& call, const FleetView& state) {
  using schemas::Text;
  Listing listing(*call.request, {"createdAt", "user", "lastSeen", "expiresAt"});
  const auto wanted = listing.Filter("state", {"active", "unreported", "expired", "revoked"});
  listing.ShowAllUnlessAsked();  // The next parameter only adds a member, so it starts no paging.
  const bool with_hostname = listing.Flag("hostname").value_or(false);
  RETURN_IF_ERROR(listing.status());
  const engine::Timestamp now = engine::SystemClock().Now();
  const std::vector<const schemas::Device*> devices = state.devices->All();
  for (std::size_t i = 0; i < devices.size(); ++i) {
    const schemas::Device& device = *devices[i];
    const auto* host = listing.has_words() ? state.reports->OfDevice(Text(device.id())) : nullptr;
    const std::string_view hostname = host == nullptr ? "" : Text(host->table().hostname());
    if ((!wanted || *wanted == state.StateOf(device, now)) &&
        listing.Matches({Text(device.id()), Text(device.user()), hostname})) {
      listing.Add(DeviceRow(state, device, listing.sort(), i));
    }
  }
  Response response;
  JsonWriter json(response.body);
  json.BeginArray();
  for (const Listing::Row& row : listing.TakePage()) {
    state.WriteDevice(*devices[row.index], call.policy.good.get(), json, with_hostname);
  }
  json.EndArray();
  response.With("X-Halo-Matched", std::to_string(listing.matched()));
  if (!listing.next().empty()) {
    response.With("X-Halo-Next", listing.next());
  }
  return response;
}

ReadAnswer ShowDevice(const Fleet& fleet, const Call& call, const LatestView& view) {
  const absl::StatusOr<FleetView> state = FleetView::Of(view.ptr(), fleet.provisioning);
  if (!state.ok()) {
    return StoreFailure(*call.request, state.status());
  }
  const std::string_view id = call.request->PathParameter("id");
  const projections::DeviceEntry* device = state->devices->Find(id);
  if (device == nullptr) {
    return DeviceNotFound();
  }
  return LongRead([&fleet, call, state = *state, device, id](const auto& /*gone*/) {
    Response response;
    JsonWriter json(response.body);
    state.WriteDeviceAndLast(device->table(), call.policy.good.get(), json.BeginObject());
    WritePostureIfAsked(fleet, call, state, device->table(), json);
    json.Key("history").BeginArray();
    if (const projections::HostEntry* host = state.reports->OfDevice(id)) {
      const absl::Status read =
          WriteReportHistory(fleet.store.journal(), *host, call.request->deadline(), json);
      if (!read.ok()) {
        return StoreFailure(*call.request, read);
      }
    }
    json.EndArray().EndObject();
    return response;
  });
}

ReadAnswer ListOwnDevices(const Fleet& fleet, const Call& call, const ProvenView& view) {
  const absl::StatusOr<FleetView> state = FleetView::Of(view.ptr(), fleet.provisioning);
  if (!state.ok()) {
    return StoreFailure(*call.request, state.status());
  }
  return LongRead([&fleet, call, state = *state](const auto& /*gone*/) {
    Response response;
    JsonWriter json(response.body);
    WriteDevicesOfUser(fleet, call, state, CanonicalUser(call.caller.actor), json.BeginObject());
    json.EndObject();
    return response;
  });
}

void WriteDevicesOfUser(const Fleet& fleet, const Call& call, const FleetView& state,
                        const std::string& canonical_user, JsonWriter& json) {
  json.Key("devices").BeginArray();
  for (const schemas::Device* device : OldestFirst(state.devices->OfUser(canonical_user))) {
    state.WriteDeviceAndLast(*device, call.policy.good.get(), json.BeginObject());
    json.Key("expired").Bool(projections::HasExpired(*device, engine::SystemClock().Now()));
    WritePostureIfAsked(fleet, call, state, *device, json);
    json.EndObject();
  }
  json.EndArray().Key("posture").Value(PostureOfUser(fleet, call, state, canonical_user).ToJson());
}

Prepared PrepareDeviceRevocation(bool is_own_only, const Call& call) {
  // The route accepts any body, so one without a readable reason does not stop the revocation.
  const std::string reason(
      engine::Trim(JsonFields::OfBody(call.request->body(), 65536).Text("reason"), " \t\r\n"));
  if (engine::CountCharacters(reason) > 500) {
    return ControlError(422, "reason is too long (<=500 chars)");
  }
  return std::bind_front(DecideDeviceRevocation, is_own_only, reason);
}

}  // namespace api
