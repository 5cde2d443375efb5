#include "api/control/audit/audit_names.h"

#include "api/access/service_account.h"
#include "api/identity/user_id.h"
#include "projections/devices/devices.h"
#include "projections/devices/reports.h"
#include "projections/scim/directory.h"

namespace api {
namespace {

constexpr std::size_t kShortDeviceIdBytes = 8;

void AddUsersCalled(const std::string& name, const engine::View& view,
                    std::vector<std::string>& ids) {
  const auto directory = engine::ImageIn<projections::Directory>(view);
  if (!directory.ok()) {
    return;
  }
  for (const schemas::DirectoryUser* user : (*directory)->Users({}).items) {
    if (user->display_name() != nullptr &&
        CanonicalUser(schemas::Text(user->display_name())) == name) {
      ids.emplace_back(schemas::Text(user->canonical_name()));
    }
  }
}

void AddDevicesCalled(const std::string& name, const engine::View& view,
                      std::vector<std::string>& ids) {
  const auto devices = engine::ImageIn<projections::Devices>(view);
  const auto reports = engine::ImageIn<projections::Reports>(view);
  if (!devices.ok() || !reports.ok()) {
    return;
  }
  for (const schemas::Device* device : (*devices)->All()) {
    const std::string_view id = schemas::Text(device->id());
    const projections::HostEntry* host = (*reports)->OfDevice(id);
    if ((name.size() >= kShortDeviceIdBytes && id.starts_with(name)) ||
        (host != nullptr && CanonicalUser(schemas::Text(host->table().hostname())) == name)) {
      ids.emplace_back(id);
    }
  }
}

}  // namespace

std::vector<std::string> NamesOfActor(std::string_view actor) {
  const std::string id = CanonicalUser(actor);
  if (!IsServiceAccount(id)) {
    return {id, id.substr(0, id.find('@'))};
  }
  const std::size_t name = id.find(':') + 1;
  const std::size_t colon = id.rfind(':');
  return {id, id.substr(name, colon - name), id.substr(colon + 1)};
}

void AddOtherNames(const engine::View& view, projections::AuditFilter& filter) {
  if (filter.actor) {
    const std::string name = CanonicalUser(*filter.actor);
    filter.actor_names = {name};
    AddUsersCalled(name, view, filter.actor_names);
  }
  if (filter.about) {
    const std::string name = CanonicalUser(*filter.about);
    filter.about_targets = {name};
    AddDevicesCalled(name, view, filter.about_targets);
  }
}

}  // namespace api
