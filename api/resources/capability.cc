#include "api/resources/capability.h"

#include "api/resources/deletion_job.h"
#include "api/resources/kind_routes.h"
#include "api/resources/settling.h"
#include "api/resources/undo.h"
#include "engine/base/logging.h"

namespace api {
namespace {

std::size_t CountWithoutTenant(Store& store) {
  const engine::ViewPtr view = store.main().Last();
  const auto image = engine::ImageIn<projections::ResourcesImage>(*view);
  return image.ok() ? (*image)->without_tenancy() : 0;
}

// Each tenant is a series, so only the largest are shown.
void AddTenantBytes(const ResourceApi& api, Samples& samples) {
  constexpr std::size_t kShownTenants = 100;
  samples.Gauge("halo_tenant_max_bytes", "The cap on each tenant's stored bytes, or 0.",
                api.cap->max_bytes);
  const engine::ViewPtr view = api.store.main().Last();
  const auto image = engine::ImageIn<projections::ResourcesImage>(*view);
  if (!image.ok()) {
    return;
  }
  std::multimap<std::uint64_t, std::string, std::greater<>> by_size;
  for (const auto& [tenant, bytes] : api.cap->BytesOfAll(**image)) {
    by_size.emplace(bytes, projections::TenancyText(tenant));
  }
  std::size_t shown = 0;
  for (auto one = by_size.begin(); one != by_size.end() && shown++ < kShownTenants; ++one) {
    samples.Gauge("halo_tenant_stored_bytes",
                  "The bytes that a tenant stores, for the 100 largest.", one->first,
                  {{"tenant", one->second}});
  }
}

}  // namespace

projections::TenantCap ResourcesCapability::CapFor(const TenantOptions& tenants) const {
  projections::TenantCap cap{.max_bytes = max_tenant_bytes};
  for (const TenantDimension& dimension : tenants.dimensions) {
    if (dimension.required) {
      cap.required.insert(dimension.key);
    }
  }
  return cap;
}

std::vector<Flag> ResourcesCapability::Flags() {
  const auto set_cap = [this](const std::string& text) {
    const std::optional<std::uint64_t> bytes = ParseSize(text);
    max_tenant_bytes = bytes.value_or(0);
    return bytes
               ? absl::OkStatus()
               : absl::InvalidArgumentError(
                     "must be a whole number of bytes, kB, MB, GB, KiB, MiB or GiB, such as 500MB");
  };
  return {{{"max-tenant-bytes", "", "server.tenant.max_bytes", "SIZE",
            "refuse writes that make a tenant store more, such as 500MB (0: no cap)"},
           set_cap},
          {{"metrics-reconciliation-stuck-threshold", "", "metrics.reconciliation_stuck_threshold",
            "DURATION", "a resource that is unreconciled for longer counts as stuck (10m)"},
           DurationIn(stuck_threshold, "1ns", "8760h")}};
}

void ResourcesCapability::Install(Host& host) const {
  // The transport bounds the requests that wait here.
  auto& validators = host.Keep<Workers>(/*threads=*/8, SIZE_MAX);
  validators.AddReserve();
  const ResourceApi api{host.store, host.kinds,       host.authenticator.options().tenant,
                        validators, &host.tenant_cap, renews_reports};
  auto remove_old_routes = MayServeResources(host) ? AddKindRoutes(api, host.routes) : nullptr;
  InstallUndo(host, api);
  host.Keep<Settling>(host.store, host.kinds, *api.reconciliations, std::chrono::seconds(1),
                      std::move(remove_old_routes));
  host.Keep<DeletionJob>(api, wait_after_outage, max_cascade_steps);

  const bool has_tenants = api.tenants.enabled;
  if (const std::size_t count = CountWithoutTenant(host.store); has_tenants && count > 0) {
    engine::Log(engine::Severity::kWarning,
                "resources without tenancy: only system callers see them, docs/fleet/tenancy.md",
                {{"resources", count}});
  }
  host.metrics.emplace_back([this, api, has_tenants](Samples& samples) {
    api.reconciliations->AddSamples(*api.store.main().Last(), stuck_threshold, samples);
    if (has_tenants) {
      samples.Gauge("halo_resources_without_tenancy", "Resources that belong to no tenant.",
                    CountWithoutTenant(api.store));
      AddTenantBytes(api, samples);
    }
  });
}

}  // namespace api
