#include "api/console/changed_lists.h"

#include "api/access/visibility.h"
#include "api/control/devices/view.h"
#include "api/control/governance/advance.h"
#include "api/control/governance/freeze.h"
#include "api/identity/user_id.h"
#include "api/policy/evidence/report.h"
#include "api/policy/rollouts/state.h"
#include "engine/base/guard.h"
#include "projections/documents.h"
#include "projections/people/requests.h"
#include "schemas/service_token.h"

namespace api {
namespace {

struct ListStream {
  const char* list;
  Access access;
  engine::StreamId stream;
};
constexpr ListStream kListStreams[] = {
    {"audit/sinks", Access::kAudit, schemas::kDocumentsStream},
    {"devices", Access::kRead, schemas::kDevicesStream},
    {"devices", Access::kRead, schemas::kSightingsStream},
    {"devices", Access::kRead, schemas::kDirectoryStream},  // It can decide their owners' rings.
    {"directory", Access::kRead, schemas::kDirectoryStream},
    {"effects", Access::kRead, schemas::kEffectsStream},
    {"effects", Access::kRead, schemas::kControllerStateStream},
    {"fleet", Access::kRead, schemas::kReportsStream},
    {"killswitch", Access::kRead, schemas::kKillSwitchStream},
    {"kinds", Access::kResources, schemas::kKindsStream},
    {"recovery", Access::kRead, schemas::kRecoveryStream},
    {"requests", Access::kApprove, schemas::kRequestsStream},
    {"resources", Access::kRead, schemas::kResourcesStream},
    {"resources", Access::kRead, schemas::kStatusesStream},
    {"revocations", Access::kAdmin, schemas::kCredentialsStream},
};

std::uint64_t OwnDevicesVersion(const std::string& user, const engine::ViewPtr& view) {
  std::uint64_t version = 0;
  if (const auto fleet = FleetView::Of(view); fleet.ok()) {
    for (const auto* device : projections::DeviceTable::ByUser::Find(*fleet->devices, user)) {
      const std::string_view id = schemas::Text(device->table().id());
      const projections::HostEntry* host = fleet->reports->OfDevice(id);
      version += device->digest() + (fleet->devices->IsRevoked(id) ? 1 : 0) +
                 (host == nullptr ? 0 : host->digest());
    }
  }
  return version;
}

std::uint64_t OwnRequestsVersion(const std::string& user, const engine::View& view) {
  std::uint64_t version = 0;
  if (const auto requests = engine::ImageIn<projections::Requests>(view); requests.ok()) {
    for (const auto* request : projections::AccessRequestTable::ByUser::Find(**requests, user)) {
      version += request->digest();
    }
  }
  return version;
}

// A revocation takes a host out of the fleet, while an enrollment adds none.
std::uint64_t RevokedDevicesVersion(const engine::View& view) {
  using ById = projections::ByRecordKey<projections::DeviceRevocationTable::Entry>;
  const auto devices = engine::ImageIn<projections::Devices>(view);
  return devices.ok() ? (*devices)->tree<ById>().size() : 0;
}

// The stream's own digest would not do, because each audit sink moves it all the time.
std::uint64_t DocumentsVersion(const char* kind, const engine::View& view) {
  std::uint64_t version = 0;
  if (const auto documents = engine::ImageIn<projections::Documents>(view); documents.ok()) {
    const auto& rows = (*documents)->tree<projections::ByRecordKey<projections::Document>>();
    const std::string start = engine::DocumentKey({kind, ""});
    for (auto row = rows.LowerBound(std::string_view(start));
         row != rows.end() && row->key.starts_with(start); ++row) {
      version += engine::Raw(row->entry->version);
    }
  }
  return version;
}

}  // namespace

ListVersions VersionsFor(const Caller& caller, const ListSources& sources) {
  const std::string user = CanonicalUser(caller.actor);
  ListVersions versions{{"policy", sources.policy},
                        {"me/devices", OwnDevicesVersion(user, sources.view)},
                        {"requests", OwnRequestsVersion(user, *sources.view)}};
  const auto add = [&](std::string_view list, Access access, std::uint64_t version) {
    if (GUARD("changes.permission", caller.May(access))) {
      versions[list] += version;
    }
  };
  add("audit", Access::kAudit, sources.audit);
  add("experiments", Access::kRead, DocumentsVersion(evidence::kVerdictKind, *sources.view));
  add("rollouts", Access::kRead, DocumentsVersion(rollouts::kStateKind, *sources.view));
  add("rollouts", Access::kRead,
      DocumentsVersion(governance::kRolloutApprovalsKind, *sources.view));
  add("freeze", Access::kRead, DocumentsVersion(governance::kFreezeKind, *sources.view));
  add("service-tokens", Access::kAdmin,
      DocumentsVersion(schemas::kServiceTokenKind, *sources.view));
  add("fleet", Access::kRead, RevokedDevicesVersion(*sources.view));
  add("releases", Access::kRead, sources.releases);
  for (const ListStream& row : kListStreams) {
    add(row.list, row.access, engine::Raw(sources.view->Find(row.stream)->digest));
  }
  return versions;
}

bool HaveOwnResourcesChanged(const Caller& caller, const Recent& recent, const engine::View& view,
                             engine::Cursors& seen) {
  if (caller.May(Access::kRead) || !caller.May(Access::kResources)) {
    return false;
  }
  const auto is_own = [&](const RecentPtr& row) {
    return GUARD("changes.tenant", IsSeenBy(caller.tenant, row->record, row->before, view));
  };
  const auto has_changed = [&](const engine::StreamCursor& before) {
    const engine::StreamView& now = *view.Find(before.stream);
    if ((now.stream != schemas::kResourcesStream && now.stream != schemas::kStatusesStream) ||
        now.digest == before.digest) {
      return false;
    }
    const auto rows = now.position > before.position
                          ? recent.Between(now.stream, before.position, now.position)
                          : std::nullopt;
    return !rows || std::ranges::any_of(*rows, is_own);
  };
  return std::ranges::any_of(std::exchange(seen, view.cursors()), has_changed);
}

}  // namespace api
