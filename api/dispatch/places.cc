#include "api/dispatch/places.h"

#include <absl/strings/str_format.h>

#include "engine/base/fair_queue.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"

namespace api {
namespace {

constexpr engine::Duration kRefusalLogInterval = std::chrono::seconds(10);

std::string SubjectFor(const std::string& tenant) {
  if (tenant.empty()) {
    return "callers without a tenant have";
  }
  return tenant == kControlPlaneTenant ? "the control plane has" : "the tenant " + tenant + " has";
}

}  // namespace

std::string TenantNameOf(const projections::TenantScope& scope) {
  std::string name;
  const projections::Tenancy* last = nullptr;
  for (const projections::TenantScope::Part& part : scope.parts()) {
    if (part.dims.empty()) {
      return "";
    }
    if (last == nullptr || *last != part.dims) {
      name += (last == nullptr ? "" : "; ") + projections::TenancyText(part.dims);
    }
    last = &part.dims;
  }
  return name;
}

Places::Places(const char* name, std::size_t limit) : name_(name), limit_(limit) {}

std::size_t Places::Counts::Of(std::string_view tenant) const {
  const auto found = by_tenant.find(tenant);
  return found == by_tenant.end() ? 0 : found->second;
}

std::pair<std::string, std::size_t> Places::Counts::Largest() const {
  const auto largest =
      std::ranges::max_element(by_tenant, {}, [](const auto& one) { return one.second; });
  return largest == by_tenant.end() ? std::pair<std::string, std::size_t>()
                                    : std::pair(largest->first, largest->second);
}

std::size_t Places::used() const {
  const engine::MutexLock lock(counts_->mutex);
  return counts_->used;
}

Places::Place Places::Add(std::string_view tenant, std::size_t count) {
  auto own = counts_->by_tenant.find(tenant);
  if (own == counts_->by_tenant.end()) {
    own = counts_->by_tenant.emplace(tenant, 0).first;
  }
  own->second += count;
  counts_->used += count;
  return {counts_.get(), [counts = counts_, own, count](void* /*nothing*/) {
            const engine::MutexLock lock(counts->mutex);
            counts->used -= count;
            own->second -= count;
            if (own->second == 0) {
              counts->by_tenant.erase(own);
            }
          }};
}

std::size_t Places::Counted(std::size_t count) const {
  return std::max<std::size_t>(1, std::min(count, limit_));
}

Places::Place Places::TryTake(std::string_view tenant, std::size_t count) {
  const engine::MutexLock lock(counts_->mutex);
  count = Counted(count);
  const bool has_last = engine::HasPlace(limit_, counts_->used + count - 1, counts_->Of(tenant));
  return has_last ? Add(tenant, count) : nullptr;
}

bool Places::HasPlace(std::string_view tenant, std::size_t used) const {
  const engine::MutexLock lock(counts_->mutex);
  return engine::HasPlace(limit_, used, counts_->Of(tenant));
}

Places::Place Places::Take(std::string_view tenant, std::size_t count) {
  const engine::MutexLock lock(counts_->mutex);
  return Add(tenant, Counted(count));
}

std::string Places::Refuse(std::string_view tenant, bool is_admin) {
  std::pair<std::string, std::size_t> largest;
  bool logs = false;
  {
    const engine::MutexLock lock(counts_->mutex);
    ++counts_->refusals;
    largest = counts_->Largest();
    logs = counts_->next_log.HasPassed();
    if (logs) {
      counts_->next_log = engine::Deadline::After(kRefusalLogInterval);
    }
  }
  const auto& [name, count] = largest;
  if (logs) {
    engine::Log(engine::Severity::kWarning, "a limit is reached, so requests are refused",
                {{"of", name_}, {"limit", limit_}, {"largest_tenant", name}, {"its_use", count}});
  }
  const bool is_team = !name.empty() && name != kControlPlaneTenant;
  if (GUARD_AGAINST("places.other-tenant", is_team && name != tenant && !is_admin)) {
    return absl::StrFormat("the limit of %d %s is reached, mostly by another tenant", limit_,
                           name_);
  }
  return absl::StrFormat("the limit of %d %s is reached, and %s %d of them", limit_, name_,
                         SubjectFor(name), count);
}

void Places::AddSamples(Samples& samples) const {
  const engine::MutexLock lock(counts_->mutex);
  const MetricLabels labels = {{"of", name_}};
  samples.Gauge("halo_limit",
                "A replica's limit on waiting requests, on their bytes, or on watches.", limit_,
                labels);
  samples.Gauge("halo_limit_used", "How much of that limit is in use.", counts_->used, labels);
  samples.Counter("halo_limit_refusals_total", "Requests refused because of that limit.",
                  counts_->refusals, labels);
  const auto [name, count] = counts_->Largest();
  samples.Gauge("halo_limit_largest_use", "How much of that limit its largest user has.", count,
                {{"of", name_}, {"tenant", name}});
}

}  // namespace api
