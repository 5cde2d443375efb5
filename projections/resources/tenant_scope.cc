#include "projections/resources/tenant_scope.h"

#include <utility>

#include "engine/base/guard.h"

namespace projections {
namespace {

using PairList = flatbuffers::Vector<flatbuffers::Offset<schemas::KeyValue>>;

// Both are sorted by key.
bool Contains(const PairList* pairs, const Tenancy& dims) {
  auto wanted = dims.begin();
  const flatbuffers::uoffset_t size = pairs == nullptr ? 0 : pairs->size();
  for (flatbuffers::uoffset_t i = 0; i < size && wanted != dims.end(); ++i) {
    const schemas::KeyValue* pair = pairs->Get(i);
    if (schemas::Text(pair->key()) == wanted->first) {
      if (schemas::Text(pair->value()) != wanted->second) {
        return false;
      }
      ++wanted;
    }
  }
  return wanted == dims.end();
}

}  // namespace

std::optional<Tenancy> MergeTenancies(Tenancy one, const Tenancy& other) {
  for (const auto& [key, value] : other) {
    const bool agrees = one.emplace(key, value).first->second == value;
    if (!GUARD("tenant.narrows-only", agrees)) {
      return std::nullopt;
    }
  }
  return one;
}

std::string TenancyText(const Tenancy& tenancy) {
  std::string text;
  for (const auto& [key, value] : tenancy) {
    text.append(text.empty() ? "" : ",").append(key).append("=").append(value);
  }
  return text;
}

Tenancy TenancyOf(const schemas::Resource& resource) {
  Tenancy tenancy;
  if (const PairList* pairs = resource.tenancy()) {
    for (const schemas::KeyValue* pair : *pairs) {
      tenancy.emplace(schemas::Text(pair->key()), schemas::Text(pair->value()));
    }
  }
  return tenancy;
}

bool TenantScope::Part::Has(const schemas::Resource& resource) const {
  return GUARD("tenant.kinds", HasKind(schemas::Text(resource.kind()))) &&
         GUARD("tenant.contains", Contains(resource.tenancy(), dims));
}

bool TenantScope::Part::Includes(const Part& other) const {
  return (is_writable || !other.is_writable) && std::ranges::includes(other.dims, dims) &&
         (kinds.empty() || (!other.kinds.empty() && std::ranges::includes(kinds, other.kinds)));
}

TenantScope TenantScope::Of(Tenancy dims) {
  return GUARD("tenant.no-dimensions", !dims.empty()) ? UnionOf({Part{std::move(dims)}})
                                                      : UnionOf({});
}

TenantScope TenantScope::UnionOf(std::vector<Part> parts) {
  TenantScope scope;
  if (std::ranges::count(parts, Part()) > 0) {
    return scope;
  }
  std::vector<Part> kept;
  for (Part& part : parts) {
    if (std::ranges::none_of(kept, [&part](const Part& other) { return other.Includes(part); })) {
      std::erase_if(kept, [&part](const Part& other) { return part.Includes(other); });
      kept.push_back(std::move(part));
    }
  }
  std::sort(kept.begin(), kept.end());
  scope.parts_ = std::make_shared<const std::vector<Part>>(std::move(kept));
  return scope;
}

std::span<const TenantScope::Part> TenantScope::parts() const {
  static const auto& all = *new std::vector<Part>(1);
  return parts_ == nullptr ? all : *parts_;
}

bool TenantScope::is_all() const {
  return !parts().empty() && parts().front().dims.empty() && parts().front().kinds.empty();
}

bool TenantScope::HasPartWith(const schemas::Resource& resource) const {
  return std::ranges::any_of(*parts_, [&](const Part& part) { return part.Has(resource); });
}

bool TenantScope::SeesKind(std::string_view kind) const {
  return std::ranges::any_of(parts(), [kind](const Part& part) { return part.HasKind(kind); });
}

bool TenantScope::MayWrite(const schemas::Resource& resource) const {
  return std::ranges::any_of(
      parts(), [&](const Part& part) { return part.is_writable && part.Has(resource); });
}

TenantScope TenantScope::Within(const Tenancy& dims) const {
  if (dims.empty()) {
    return *this;
  }
  std::vector<Part> narrowed;
  for (const Part& part : parts()) {
    if (std::optional<Tenancy> both = MergeTenancies(part.dims, dims)) {
      narrowed.push_back({*std::move(both), part.kinds, part.is_writable});
    }
  }
  return UnionOf(std::move(narrowed));
}

TenantScope TenantScope::ForOwnersOf(std::string_view kind) const {
  if (parts_ == nullptr) {
    return *this;
  }
  std::vector<Part> widened;
  for (const Part& part : parts()) {
    widened.push_back({part.dims, part.HasKind(kind) ? KindSet() : part.kinds});
  }
  return UnionOf(std::move(widened));
}

TenantScope TenantScope::ForTargetsOf(const schemas::Resource& source) const {
  std::vector<Part> targets;
  for (const Part& part : parts()) {
    if (GUARD("tenant.own-targets", part.is_writable && part.Has(source))) {
      const TenantScope near = Within(part.dims);
      targets.insert(targets.end(), near.parts().begin(), near.parts().end());
    }
  }
  return UnionOf(std::move(targets));
}

}  // namespace projections
