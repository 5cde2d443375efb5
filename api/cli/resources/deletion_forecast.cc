#include "api/cli/resources/deletion_forecast.h"

#include <algorithm>

#include "engine/base/guard.h"

namespace api::cli::resources {

bool DeletionForecast::MayWait(const Kind& kind, const JsonValue& resource) {
  const JsonValue& after = DryRun(kind, resource);
  return after.is_null() ? CanBeDelayed(kind, client_.kinds()) : IsWaiting(after);
}

const JsonValue& DeletionForecast::DryRun(const Kind& kind, const JsonValue& resource) {
  const auto [entry, is_new] = dry_runs_.try_emplace(PathOf(kind, resource));
  if (is_new) {
    entry->second =
        client_.Change("DELETE", entry->first + "?dryRun=All", nullptr).value_or(Reply()).body;
  }
  return entry->second;
}

bool Cascades(const Kind& child_kind) {
  return child_kind.on_parent_delete == projections::OnParentDelete::kCascade;
}

bool CanBeDelayed(const Kind& kind, const std::vector<Kind>& kinds) {
  std::set<const Kind*> seen = {&kind};
  for (std::vector<const Kind*> left = {&kind}; !left.empty();) {
    const Kind& next = *left.back();
    left.pop_back();
    if (next.deletion_delay.count() > 0) {
      return true;
    }
    for (const Kind& other : kinds) {
      const bool depends = other.parent_kind == next.kind ||
                           std::ranges::count(other.references, next.kind,
                                              &projections::ReferenceDescriptor::target_kind) > 0;
      if (GUARD_AGAINST("cli.inherited-delay", depends) && seen.insert(&other).second) {
        left.push_back(&other);
      }
    }
  }
  return false;
}

}  // namespace api::cli::resources
