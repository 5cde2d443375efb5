#include "api/control/devices/view.h"

#include <algorithm>

#include "api/policy/group_order.h"
#include "projections/devices/current_hosts.h"

namespace api {

absl::StatusOr<FleetView> FleetView::Of(const engine::ViewPtr& view, Provisioning provisioning) {
  FleetView fleet{.view = view, .provisioning = provisioning};
  if (provisioning.HasDirectory(*view)) {
    RETURN_IF_ERROR(view->Find(schemas::kDirectoryStream)->health);
  }
  ASSIGN_OR_RETURN(fleet.devices, engine::ImageIn<projections::Devices>(*view));
  ASSIGN_OR_RETURN(fleet.sightings, engine::ImageIn<projections::Sightings>(*view));
  ASSIGN_OR_RETURN(fleet.reports, engine::ImageIn<projections::Reports>(*view));
  return fleet;
}

std::vector<std::string> FleetView::GroupsOf(const schemas::Device& device) const {
  std::vector<std::string> groups = projections::TextsOf(*device.groups());
  // FleetView::Of has checked the stream.
  provisioning.CorrectGroups(*view, schemas::Text(device.user()), groups).IgnoreError();
  return groups;
}

std::string_view FleetView::StateOf(const schemas::Device& device, engine::Timestamp now) const {
  const std::string_view id = schemas::Text(device.id());
  if (devices->IsLive(device, now)) {
    return reports->OfDevice(id) == nullptr ? "unreported" : "active";
  }
  return devices->IsRevoked(id) ? "revoked" : "expired";
}

std::vector<const schemas::HostReport*> FleetView::Hosts(engine::Timestamp now) const {
  return projections::CurrentHosts(*reports, *devices, now);
}

std::optional<engine::Timestamp> FleetView::LastUse(const schemas::Device& device) const {
  const std::string_view id = schemas::Text(device.id());
  const engine::Timestamp created{device.created_at()};
  std::optional<engine::Timestamp> used = sightings->LastOf(id);
  if (const projections::HostEntry* host = reports->OfDevice(id)) {
    used = std::max(used.value_or(created), {host->table().received_at()});
  }
  return used;
}

void FleetView::WriteDevice(const schemas::Device& device, const policy::Policy* org,
                            JsonWriter& json, bool with_hostname) const {
  const std::string_view id = schemas::Text(device.id());
  const engine::Timestamp created{device.created_at()};
  const std::optional<engine::Timestamp> used = LastUse(device);
  json.BeginObject();
  json.Key("id").String(id);
  json.Key("userID").String(schemas::Text(device.user()));
  if (device.groups()->size() > 0) {
    json.Key("groups").Value(
        JsonTexts(policy::NamedGroupsFirst(org, projections::TextsOf(*device.groups()))));
  }
  json.Key("createdAt").String(engine::FormatTimestamp(created));
  json.Key("lastSeen").String(engine::FormatTimestamp(used.value_or(created)));
  if (used) {
    json.Key("lastAuth").String(engine::FormatTimestamp(*used));
  }
  json.Key("expiresAt").String(engine::FormatTimestamp({device.expires_at()}));
  json.Key("revoked").Bool(devices->IsRevoked(id));
  if (with_hostname) {
    const projections::HostEntry* host = reports->OfDevice(id);
    json.Key("hostname").String(host == nullptr ? "" : schemas::Text(host->table().hostname()));
  }
  json.EndObject();
}

void FleetView::WriteDeviceAndLast(const schemas::Device& device, const policy::Policy* org,
                                   JsonWriter& json) const {
  WriteDevice(device, org, json.Key("device"));
  if (const projections::HostEntry* host = reports->OfDevice(schemas::Text(device.id()))) {
    WriteHostReport(host->table(), json.Key("last"));
  }
}

std::string_view DeviceOfHost(const schemas::HostReport& report) {
  using projections::kDeviceHostPrefix;
  const std::string_view host = schemas::Text(report.host());
  return host.starts_with(kDeviceHostPrefix) ? host.substr(kDeviceHostPrefix.size()) : "";
}

bool IsSilent(const schemas::HostReport& report, engine::Timestamp now) {
  return std::chrono::microseconds(now.micros - report.received_at()) > std::chrono::hours(24);
}

void WriteHostReport(const schemas::HostReport& report, JsonWriter& json) {
  using schemas::Text;
  const std::string received = engine::FormatTimestamp({report.received_at()});
  json.BeginObject();
  json.Key("time").String(report.time() == nullptr ? received : Text(report.time()));
  json.Key("hostname").String(Text(report.hostname()));
  json.Key("user").String(Text(report.user()));
  WriteIfSet("device", DeviceOfHost(report), json);
  json.Key("ring").String(Text(report.ring()));
  json.Key("digest").String(Text(report.digest()));
  json.Key("harnesses").BeginObject();
  for (const schemas::HarnessVersions* harness : *report.harnesses()) {
    json.Key(Text(harness->name())).BeginObject();
    json.Key("want").String(Text(harness->want()));
    json.Key("installed").String(Text(harness->installed())).EndObject();
  }
  json.EndObject();
  json.Key("drift").Value(JsonTexts(projections::TextsOf(*report.drift())));
  for (const auto& [name, text] :
       {std::pair<const char*, const flatbuffers::String*>{"lastError", report.last_error()},
        {"errorCode", report.error_code()},
        {"experiment", report.experiment()},
        {"variant", report.variant()}}) {
    if (text != nullptr) {
      json.Key(name).String(Text(text));
    }
  }
  if (report.killed()) {
    json.Key("killed").Bool(true);
  }
  json.Key("lastSeen").String(received);
  json.EndObject();
}

}  // namespace api
