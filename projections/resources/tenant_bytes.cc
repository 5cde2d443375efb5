#include "projections/resources/tenant_bytes.h"

#include <algorithm>

#include "engine/write/command.h"
#include "projections/resources/image.h"

namespace projections {

std::uint64_t StoredBytes(const schemas::Resource& resource) {
  constexpr std::uint64_t kResourceBytes = 1024;
  constexpr std::uint64_t kReferenceBytes = 128;
  std::uint64_t bytes = kResourceBytes + schemas::Text(resource.spec()).size();
  if (const KeyValues* labels = resource.labels()) {
    for (const schemas::KeyValue* label : *labels) {
      bytes += schemas::Text(label->key()).size() + schemas::Text(label->value()).size();
    }
  }
  return bytes +
         (resource.references() == nullptr ? 0 : kReferenceBytes * resource.references()->size());
}

void TenancyTotals::Note(const ResourceEntry* old, const ResourceEntry* added) {
  if (old != nullptr && added != nullptr && added->has_tenancy() &&
      StoredBytes(old->table()) == StoredBytes(added->table()) &&
      AreSamePairs(old->table().tenancy(), added->table().tenancy())) {
    return;
  }
  if (added != nullptr && added->has_tenancy()) {
    Add(*added, /*is_removed=*/false);
  }
  if (old != nullptr && old->has_tenancy()) {
    Add(*old, /*is_removed=*/true);
  }
}

void TenancyTotals::Add(const ResourceEntry& entry, bool is_removed) {
  const auto tenancy = std::make_shared<const Tenancy>(TenancyOf(entry.table()));
  const std::uint64_t bytes = StoredBytes(entry.table());
  for (const Dimension& dimension : *tenancy) {
    Row row{tenancy, &dimension};
    if (const Row* const known = rows_.Find(row)) {
      row = *known;
    }
    row.bytes = is_removed ? row.bytes - bytes : row.bytes + bytes;
    if (row.bytes == 0) {
      rows_.Erase(row);
    } else {
      rows_.Insert(std::move(row));
    }
  }
}

TenancyTotals::Rows TenancyTotals::RowsAround(const Tenancy& tenant, const Snapshots& rows) {
  std::vector<Rows> ranges;
  for (const Dimension& dimension : tenant) {
    ranges.emplace_back(rows.LowerBound(dimension), rows.UpperBound(dimension));
  }
  return std::ranges::min(ranges, {},
                          [](const Rows& one) { return one.end().rank() - one.begin().rank(); });
}

Tenancy TenantCap::TenantOf(Tenancy tenancy) const {
  std::erase_if(tenancy, [this](const auto& one) { return !required.contains(one.first); });
  return tenancy;
}

std::uint64_t TenantCap::BytesOf(const Tenancy& tenant, const ResourcesImage& image) const {
  std::uint64_t bytes = 0;
  for (const TenancyTotals::Row& row :
       TenancyTotals::RowsAround(tenant, image.totals<TenancyTotals>())) {
    if (TenantOf(*row.tenancy) == tenant) {
      bytes += row.bytes;
    }
  }
  return bytes;
}

std::map<Tenancy, std::uint64_t> TenantCap::BytesOfAll(const ResourcesImage& image) const {
  std::map<Tenancy, std::uint64_t> bytes;
  for (const TenancyTotals::Row& row : image.totals<TenancyTotals>()) {
    if (row.dimension == &*row.tenancy->begin()) {
      bytes[TenantOf(*row.tenancy)] += row.bytes;
    }
  }
  bytes.erase(Tenancy());
  return bytes;
}

std::map<Tenancy, std::int64_t> TenantCap::GrowthBy(const engine::Proposal& proposal,
                                                    const ResourcesImage& image) const {
  std::map<Tenancy, std::int64_t> growth;
  const auto add = [&](const schemas::Resource& resource, std::int64_t sign) {
    growth[TenantOf(TenancyOf(resource))] +=
        sign * static_cast<std::int64_t>(StoredBytes(resource));
  };
  for (const engine::RecordDraft& draft : proposal.records) {
    if (const ResourceEntry* old = image.Find(draft.key)) {
      add(old->table(), -1);
    }
    if (draft.flags == 0) {
      add(ResourceIn(draft.payload), 1);
    }
  }
  return growth;
}

}  // namespace projections
