// GET /api/v1/backlog: the work on resources that has waited too long, and the runners that are
// there to do it. `halo doctor` reads it.

#include "api/access/authorization.h"
#include "api/common/json_fields.h"
#include "api/common/runner_lease.h"
#include "api/console/waiting.h"
#include "api/control/service_tokens/token.h"
#include "api/dispatch/client_lease.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

using projections::Tenancy;

// The keys are namespaces of leases, and the values are the tenants that their holders work for.
using LeaseNamespaces = std::map<std::string, Tenancy>;

// The store cannot list leases, so this tries the namespaces that a runner can have: that of each
// service token which may report as the adapter, and that of an admin.
LeaseNamespaces NamespacesOfAdapter(const std::string& adapter,
                                    const std::vector<ServiceToken>& tokens,
                                    engine::Timestamp now) {
  LeaseNamespaces namespaces;
  const auto add = [&](const Grant& grant) {
    Caller runner;
    SetGrants({grant}, Access::kReport, runner);
    namespaces[LeaseNamespaceOf(runner, adapter)] = grant.tenant;
  };
  add({.role = "admin"});
  for (const ServiceToken& token : tokens) {
    if (token.IsLive(now) && token.grant.adapter == adapter) {
      add(token.grant);
    }
  }
  return namespaces;
}

// Returns the tenants for which a runner holds the lease.
absl::StatusOr<std::vector<Tenancy>> TenantsWithRunner(const ConsoleCall& call,
                                                       const LeaseNamespaces& namespaces,
                                                       const std::string& lease) {
  std::vector<Tenancy> tenants;
  for (const auto& [prefix, tenant] : namespaces) {
    ASSIGN_OR_RETURN(const bool is_held, IsLeaseHeld(call.host.store.engine().leases(),
                                                     prefix + lease, call.request.deadline()));
    if (is_held) {
      tenants.push_back(tenant);
    }
  }
  return tenants;
}

void WriteStuckResources(const std::vector<const WaitingResource*>& stuck,
                         const std::vector<Tenancy>& runners, JsonWriter& json) {
  const auto lacks_runner = [&runners](const WaitingResource* item) {
    const Tenancy own = projections::TenancyOf(item->resource->table());
    return std::ranges::none_of(
        runners, [&own](const Tenancy& tenant) { return std::ranges::includes(own, tenant); });
  };
  json.Key("stuck").Uint(stuck.size());
  json.Key("stuckWithoutRunner").Int(std::ranges::count_if(stuck, lacks_runner));
  if (!stuck.empty()) {
    const WaitingResource& oldest = *std::ranges::min(stuck, {}, &WaitingResource::since);
    json.Key("oldest").BeginObject().Key("id").String(oldest.resource->id());
    json.Key("name").String(oldest.resource->name());
    json.Key("since").String(engine::FormatTimestamp(oldest.since)).EndObject();
  }
}

absl::Status WriteAdapterBacklogs(engine::Duration stuck_threshold, const ConsoleCall& call,
                                  JsonWriter& json) {
  const KindsPtr kinds = call.host.kinds.Newest();
  ASSIGN_OR_RETURN(const auto tokens, ServiceTokensIn(call.view));
  ASSIGN_OR_RETURN(const ResourceEntries resources, SearchedResources(call));
  ASSIGN_OR_RETURN(const auto waiting, WaitingResources(call, kinds, resources));
  using KindAndAdapter = std::pair<std::string_view, std::string_view>;
  std::map<KindAndAdapter, std::vector<const WaitingResource*>> stuck;
  for (const WaitingResource& item : waiting) {
    if (std::chrono::microseconds(call.now.micros - item.since.micros) > stuck_threshold) {
      for (const AdapterWait& wait : item.waits) {
        stuck[{item.resource->kind(), wait.adapter}].push_back(&item);
      }
    }
  }
  json.BeginArray();
  for (const projections::EntityDescriptor& kind : kinds->registry.entities()) {
    for (const std::string& adapter : kind.required_adapters) {
      const std::string lease = RunnerLeaseName(adapter, kind.plural);
      const LeaseNamespaces namespaces = NamespacesOfAdapter(adapter, tokens, call.now);
      ASSIGN_OR_RETURN(const auto runners, TenantsWithRunner(call, namespaces, lease));
      json.BeginObject().Key("kind").String(kind.kind).Key("adapter").String(adapter);
      json.Key("lease").String(lease).Key("runners").BeginArray();
      for (const Tenancy& tenant : runners) {
        json.BeginObject().Key("tenancy").Value(JsonObjectOf(tenant)).EndObject();
      }
      WriteStuckResources(stuck[{kind.kind, adapter}], runners, json.EndArray());
      json.EndObject();
    }
  }
  json.EndArray();
  return absl::OkStatus();
}

absl::Status WriteOverdueDeletions(const ConsoleCall& call, JsonWriter& json) {
  constexpr std::size_t kMaxListed = 10;
  ASSIGN_OR_RETURN(const auto* resources, engine::ImageIn<projections::ResourcesImage>(call.view));
  std::multimap<std::int64_t, const projections::ResourceEntry*> by_request;
  for (const auto& key : resources->scheduled()) {
    const schemas::ScheduledDeletion& schedule = *key.entry->table().scheduled_deletion();
    const std::chrono::microseconds waited(call.now.micros - schedule.requested_time());
    if (waited > 2 * std::chrono::seconds(schedule.delay_seconds())) {
      by_request.emplace(schedule.requested_time(), key.entry);
    }
  }
  json.BeginObject().Key("total").Uint(by_request.size()).Key("items").BeginArray();
  std::size_t listed = 0;
  for (auto one = by_request.begin(); one != by_request.end() && listed < kMaxListed;
       ++one, ++listed) {
    const projections::ResourceEntry& resource = *one->second;
    const schemas::ScheduledDeletion& schedule = *resource.table().scheduled_deletion();
    json.BeginObject().Key("id").String(resource.id()).Key("kind").String(resource.kind());
    json.Key("name").String(resource.name());
    json.Key("requestedAt").String(engine::FormatTimestamp({schedule.requested_time()}));
    json.Key("deleteAfter").String(engine::FormatTimestamp({schedule.delete_after()}));
    json.Key("due").Bool(schedule.delete_after() <= call.now.micros);
    WriteIfSet("refusal", schemas::Text(schedule.refusal()), json);
    json.EndObject();
  }
  json.EndArray().EndObject();
  return absl::OkStatus();
}

}  // namespace

absl::Status WriteBacklog(engine::Duration stuck_threshold, const ConsoleCall& call,
                          JsonWriter& json) {
  RETURN_IF_ERROR(WriteAdapterBacklogs(stuck_threshold, call, json.Key("adapters")));
  return WriteOverdueDeletions(call, json.Key("overdueDeletions"));
}

}  // namespace api
