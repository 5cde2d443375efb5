// Keeps an undo from deleting a replacement whose original cannot return.

#include <map>

#include <absl/strings/str_format.h>

#include "api/resources/undo.h"
#include "projections/resources/state.h"

namespace api {
namespace {

struct ReplacedResource {
  const schemas::Resource* state = nullptr;
  std::optional<std::size_t> step;  // Without one, it is a conflict already.
};

// Returns the active resource that has taken the name of `original`, or null.
const projections::ResourceEntry* FindReplacement(const schemas::Resource& original,
                                                  const projections::ResourcesImage& image) {
  const projections::Tenancy tenancy = projections::TenancyOf(original);
  const projections::ResourceEntry* holder =
      image.FindNamed({schemas::Text(original.kind()),
                       original.owner() == nullptr ? "" : schemas::Text(original.owner()->id()),
                       schemas::Text(original.name()), tenancy});
  return holder != nullptr && holder->id() != schemas::Text(original.id()) ? holder : nullptr;
}

}  // namespace

void KeepReplacements(const std::vector<projections::RollbackStep>& steps,
                      const std::vector<UndoConflict>& conflicts,
                      const projections::ResourcesImage& image,
                      const projections::TenantScope& tenant,
                      std::vector<projections::RollbackCheck>& checks) {
  std::map<const projections::ResourceEntry*, std::vector<ReplacedResource>> originals;
  const auto note = [&](const engine::Payload& payload, std::optional<std::size_t> step) {
    const schemas::Resource& state = projections::ResourceIn(payload.view());
    if (const auto* replacement = FindReplacement(state, image)) {
      originals[replacement].push_back({&state, step});
    }
  };
  for (std::size_t step = 0; step < steps.size(); ++step) {
    if (!steps[step].deletes()) {
      note(steps[step].earlier, step);
    }
  }
  for (const UndoConflict& conflict : conflicts) {
    if (conflict.is_lost) {
      note(conflict.state, std::nullopt);
    }
  }
  for (std::size_t step = 0; step < steps.size() && !originals.empty(); ++step) {
    const auto* deleted = steps[step].deletes() ? image.Find(steps[step].id) : nullptr;
    for (const auto* at = deleted; at != nullptr; at = image.Find(at->owner_id())) {
      for (const ReplacedResource& original : originals[at]) {
        if (original.step) {
          checks[step].makes_room_for.push_back(*original.step);
        } else {
          checks[step].obstacles.push_back(WhyReplacementStays(*original.state, tenant));
        }
      }
    }
  }
}

std::string WhyReplacementStays(const schemas::Resource& original,
                                const projections::TenantScope& tenant) {
  return tenant.Sees(original)
             ? absl::StrFormat("it or its owner replaces %s '%s' (%s), which cannot return",
                               schemas::Text(original.kind()), schemas::Text(original.name()),
                               schemas::Text(original.id()))
             : "it depends on a resource that the caller cannot see";
}

}  // namespace api
