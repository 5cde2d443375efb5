#include "api/console/waiting.h"

#include "projections/resources/lists.h"
#include "projections/search/parser.h"
#include "projections/statuses/aggregate.h"
#include "projections/statuses/not_yet.h"

namespace api {
namespace {

// Returns nothing if the adapter is done with the resource.
std::optional<AdapterWait> WaitForAdapter(const projections::ResourceEntry& resource,
                                          std::string_view adapter,
                                          const projections::ReportEntry* report) {
  if (report == nullptr || report->table().observed_generation() != resource.table().generation()) {
    return AdapterWait{adapter, report == nullptr ? "missing" : "behind"};
  }
  const auto goal = resource.is_deleting() ? projections::kFinalized : projections::kAvailable;
  AdapterWait wait{adapter, "working"};
  for (const schemas::ReportedCondition* condition : *report->table().conditions()) {
    const std::string_view type = schemas::Text(condition->type());
    if (type == goal && condition->status() == schemas::ConditionStatus::kTrue) {
      return std::nullopt;
    }
    const bool is_false = condition->status() == schemas::ConditionStatus::kFalse;
    const bool is_not_yet =
        is_false && schemas::Text(condition->reason()) == projections::kNotYetReason;
    if (type != goal && (type != projections::kHealth || !is_false)) {
      continue;
    }
    wait.is_not_yet = wait.is_not_yet || is_not_yet;
    if (type == projections::kHealth && !is_not_yet) {
      wait.state = "failed";
      wait.failed_at = {condition->last_transition_time()};
    } else if (!wait.message.empty()) {
      continue;
    }
    const std::string_view message = schemas::Text(condition->message());
    wait.message = message.empty() ? wait.message : message;
  }
  wait.is_not_yet = wait.is_not_yet && !wait.has_failed();
  return wait;
}

}  // namespace

absl::StatusOr<ResourceEntries> SearchedResources(const ConsoleCall& call, std::string_view kind) {
  ASSIGN_OR_RETURN(const auto* resources, engine::ImageIn<projections::ResourcesImage>(call.view));
  ASSIGN_OR_RETURN(const auto* statuses, engine::ImageIn<projections::StatusesImage>(call.view));
  const projections::TenantScope& tenant = call.admitted.caller.tenant;
  const auto text = QueryValue(call.request, "search");
  if (!text) {
    // This spares a caller with several grants the sorting of a list.
    ResourceEntries seen = ResourcesSeenBy(tenant, *resources);
    std::erase_if(seen, [kind](const auto* one) { return !kind.empty() && one->kind() != kind; });
    return seen;
  }
  ASSIGN_OR_RETURN(projections::search::Node search, projections::search::ParseSearch(*text));
  const projections::ListPlan plan(
      *resources, statuses, {.kind = kind, .tenant = tenant},
      {.size = SIZE_MAX,
       .search = std::make_shared<const projections::search::Node>(std::move(search))});
  const auto may_go_on = [&call] {
    return call.request.deadline().HasPassed() ? absl::DeadlineExceededError("the search timed out")
                                               : absl::OkStatus();
  };
  ASSIGN_OR_RETURN(projections::ListPage page, plan.RunWhile(may_go_on));
  if (page.ambiguous != nullptr) {
    return absl::InvalidArgumentError(projections::search::ExplainAmbiguity(page.ambiguous->id()));
  }
  return std::move(page.items);
}

absl::StatusOr<std::vector<WaitingResource>> WaitingResources(const ConsoleCall& call,
                                                              const KindsPtr& kinds,
                                                              const ResourceEntries& resources) {
  ASSIGN_OR_RETURN(const auto* statuses, engine::ImageIn<projections::StatusesImage>(call.view));
  std::vector<WaitingResource> waiting;
  for (const projections::ResourceEntry* resource : resources) {
    const projections::EntityDescriptor* kind = kinds->registry.FindKind(resource->kind());
    const projections::StatusEntry* status = statuses->Find(resource->id());
    const auto* reconciled = status ? status->FindCondition(projections::kReconciled) : nullptr;
    if (kind == nullptr || kind->required_adapters.empty() ||
        (reconciled != nullptr && reconciled->status() == schemas::ConditionStatus::kTrue)) {
      continue;
    }
    const auto since = reconciled ? reconciled->last_transition_time() : resource->created_micros();
    waiting.push_back({resource, status, {since}});
    for (const std::string& adapter : kind->required_adapters) {
      const projections::ReportEntry* report = statuses->FindReport(resource->id(), adapter);
      if (const auto wait = WaitForAdapter(*resource, adapter, report)) {
        waiting.back().waits.push_back(*wait);
      }
    }
  }
  return waiting;
}

}  // namespace api
