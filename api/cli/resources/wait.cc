// `halo wait`.

#include <algorithm>
#include <map>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/cli/core/progress.h"
#include "api/cli/core/terminal.h"
#include "api/cli/resources/commands.h"
#include "api/cli/resources/follow.h"
#include "api/cli/resources/pause.h"
#include "api/cli/resources/plan.h"
#include "api/cli/resources/reports.h"
#include "api/common/flag.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "schemas/text_mask.h"

namespace api::cli::resources {
namespace {

// The first look at the resources may take this long, however short the timeout is.
constexpr engine::Duration kFirstLookTime = std::chrono::seconds(15);
constexpr std::size_t kUnmetShown = 10;

struct Goal {
  bool is_removal() const { return type.empty(); }

  std::string type;
  std::string status;  // It is in lower case.
};

absl::StatusOr<Goal> ParseGoal(const std::string& typed) {
  static const RE2 form("(?i)(?:condition=)?([^=]+)(?:=(true|false))?");
  Goal goal;
  if (engine::LowerCase(typed) == "delete") {
    return goal;
  }
  if (typed == "create" || !RE2::FullMatch(typed, form, &goal.type, &goal.status)) {
    return absl::InvalidArgumentError(
        "--for takes a condition such as Reconciled or Reconciled=False, or delete");
  }
  goal.status = goal.status.empty() ? "true" : engine::LowerCase(goal.status);
  return goal;
}

// Returns why a resource that exists does not meet the goal, or nothing if it does. `mask` may be
// null.
std::string WhyUnmet(const Goal& goal, const Kind& kind, const JsonValue& resource,
                     schemas::TextMask* mask = nullptr) {
  if (goal.is_removal() && IsWaiting(resource)) {
    return WaitingNote(resource);
  }
  if (goal.is_removal()) {
    return IsDeleting(resource) ? "it is being deleted, and waits for its adapters or children"
                                : "nobody has asked for its deletion";
  }
  std::vector<std::string> types;
  for (const JsonValue& condition : ListAt(resource, "status.conditions")) {
    const std::string& type = types.emplace_back(TextAt(condition, "type"));
    if (engine::LowerCase(type) != engine::LowerCase(goal.type)) {
      continue;
    }
    const double observed = NumberAt(condition, "observed_generation");
    if (!GUARD("cli.wait-generation", observed >= NumberAt(resource, "generation"))) {
      return absl::StrFormat("%s is about generation %.0f, not %.0f", type, observed,
                             NumberAt(resource, "generation"));
    }
    const std::string status = TextAt(condition, "status");
    const std::string message = TextOr(condition, "message", TextAt(condition, "reason"));
    return engine::LowerCase(status) == goal.status
               ? ""
               : absl::StrFormat("%s is %s%s%s", type, status, message.empty() ? "" : ": ",
                                 mask == nullptr ? message : mask->Text(message));
  }
  if (kind.required_adapters.empty() && engine::LowerCase(goal.type) == "reconciled") {
    return goal.status == "true" ? "" : "its kind requires no adapter, so it counts as reconciled";
  }
  return absl::StrFormat("it has no condition %s; it has %s", goal.type,
                         types.empty() ? "none" : JoinTexts(types, ", "));
}

// Adds the adapters' failures that the condition does not name.
std::string ExplainUnmet(ResourceClient& client, const Kind& kind, const Goal& goal,
                         JsonValue resource, const MaskFlags& mask) {
  const std::string why = WhyUnmet(goal, kind, resource);
  schemas::TextMask texts = MaskOfReports(client, kind, resource, mask);
  std::string lines = (IsPaused(resource) ? "it is paused; " : "") +
                      Printable(WhyUnmet(goal, kind, resource, &texts));
  AddReports(client, kind, resource).IgnoreError();
  for (const JsonValue& report : ListAt(resource, "status.reports")) {
    const std::string failure = FailureIn(report, resource);
    if (NumberAt(report, "observed_generation") >= NumberAt(resource, "generation") &&
        why.find(failure) == std::string::npos) {
      absl::StrAppendFormat(&lines, "\n    %s reports: %s", Printable(TextAt(report, "adapter")),
                            Printable(texts.Text(failure)));
    }
  }
  return lines;
}

absl::Status TimedOut(ResourceClient& client, const WaitFlags& flags, const Goal& goal,
                      const std::map<std::string, JsonValue>& unmet) {
  std::string message = absl::StrFormat("timed out after %s", flags.timeout);
  client.set_deadline(engine::Deadline::After(kLastLookTime));
  auto next = unmet.begin();
  for (std::size_t i = 0; i < std::min(unmet.size(), kUnmetShown); ++i, ++next) {
    ASSIGN_OR_RETURN(const Kind* kind, client.FindKind(TextAt(next->second, "kind")));
    absl::StrAppendFormat(&message, "\n  %s: %s", LabelOf(next->second),
                          ExplainUnmet(client, *kind, goal, next->second, flags.mask));
  }
  if (unmet.size() > kUnmetShown) {
    absl::StrAppendFormat(&message, "\n  and %d more", unmet.size() - kUnmetShown);
  }
  return absl::DeadlineExceededError(message);
}

using Awaited = std::map<const Kind*, JsonArray>;

absl::StatusOr<Awaited> AwaitedByFiles(ResourceClient& client, const WaitFlags& flags,
                                       const Goal& goal) {
  ASSIGN_OR_RETURN(auto documents, ReadDocuments(flags.files, flags.is_recursive));
  // Like a deletion, a wait needs only the names in the documents.
  Plan plan(client, Plan::Purpose::kDelete);
  ASSIGN_OR_RETURN(const std::vector<Node*> nodes, plan.Make(std::move(documents)));
  Awaited awaited;
  for (const Node* node : nodes) {
    // `halo apply` skips a document that has a deleted_time.
    if (!goal.is_removal() && IsDeleting(node->document->value)) {
      continue;
    }
    if (!node->live.is_null()) {
      awaited[node->kind].push_back(node->live);
    } else if (!goal.is_removal()) {
      return node->document->Refuse("", "there is no " + node->label());
    }
  }
  if (awaited.empty() && !goal.is_removal()) {
    return absl::NotFoundError("the input has no resources to wait for");
  }
  for (auto& [kind, resources] : awaited) {
    RETURN_IF_ERROR(AddNames(client, "", resources));
  }
  return awaited;
}

absl::StatusOr<Awaited> AwaitedByName(ResourceClient& client, const WaitFlags& flags,
                                      const Goal& goal) {
  ASSIGN_OR_RETURN(const Targets targets, ReadTargets(client, flags));
  Lookup lookup;
  if (goal.is_removal()) {
    // Once `prod` is gone, its name must not stand for `prod-eu`.
    lookup = {
        .takes_prefix = false, .preferred = "deleted_time is not null", .skips_missing = true};
  }
  ASSIGN_OR_RETURN(JsonArray awaited, FindTargets(client, targets, lookup));
  if (GUARD_AGAINST("cli.wait-nothing", awaited.empty() && !goal.is_removal())) {
    return absl::NotFoundError(absl::StrFormat("no %s found", targets.kind->plural));
  }
  return awaited.empty() ? Awaited() : Awaited{{targets.kind, std::move(awaited)}};
}

}  // namespace

absl::StatusOr<engine::Duration> ParseTimeout(const std::string& text) {
  const std::optional<engine::Duration> timeout = ParseDelay(text);
  if (!timeout) {
    return absl::InvalidArgumentError("--timeout takes a duration such as 30s, 10m or 1h");
  }
  return std::min<engine::Duration>(*timeout, std::chrono::years(100));
}

absl::Status Wait(const WaitFlags& flags, Format format, std::ostream& out) {
  RETURN_IF_ERROR(CheckNamesOrFiles(flags, flags));
  ASSIGN_OR_RETURN(const Goal goal, ParseGoal(flags.goal));
  ASSIGN_OR_RETURN(const engine::Duration limit, ParseTimeout(flags.timeout));
  FollowRequest request{.query = {.is_brief = true}, .deadline = engine::Deadline::After(limit)};
  ResourceClient client;
  client.set_deadline(engine::Deadline::After(std::max(limit, kFirstLookTime)));
  RETURN_IF_ERROR(client.Open(flags));
  ASSIGN_OR_RETURN(const Awaited awaited,
                   (flags.files.empty() ? AwaitedByName : AwaitedByFiles)(client, flags, goal));
  std::map<std::string, JsonValue> unmet;
  for (const auto& [kind, resources] : awaited) {
    for (const JsonValue& resource : resources) {
      unmet[TextAt(resource, "id")] = resource;
    }
  }
  const std::size_t total = unmet.size();
  std::size_t unmet_of_kind = 0;
  Progress progress("waiting; done:", total);
  const auto check = [&](const std::vector<Sighting>& sightings) -> absl::StatusOr<bool> {
    progress.Clear();
    for (const auto& [type, resource] : sightings) {
      const auto entry = unmet.find(TextAt(resource, "id"));
      const bool is_removed = type == Sighting::Type::kRemoved;
      if (entry == unmet.end()) {
        continue;
      }
      if (is_removed && !goal.is_removal()) {
        return absl::NotFoundError(LabelOf(resource) + " was deleted before it met the condition");
      }
      entry->second = resource;
      if (is_removed || WhyUnmet(goal, *request.kind, resource).empty()) {
        RETURN_IF_ERROR(PrintOutcome(LabelOf(resource), resource,
                                     is_removed ? "deleted" : "condition met", format, out));
        unmet.erase(entry);
        --unmet_of_kind;
      }
    }
    progress.Show(total - unmet.size());
    return unmet_of_kind > 0;
  };
  // The kinds share the deadline. After it has passed, each still gets one look.
  for (const auto& [kind, resources] : awaited) {
    request.kind = kind;
    request.only = resources;
    // A resource may be named twice.
    unmet_of_kind = std::ranges::count_if(unmet, [&](const auto& entry) {
      return TextAt(entry.second, "kind") == request.kind->kind;
    });
    if (const absl::Status status = Follow(client, request, check);
        !absl::IsDeadlineExceeded(status)) {
      RETURN_IF_ERROR(status);
    }
    client.set_deadline(
        engine::Deadline::After(std::max(request.deadline.Remaining(), kFirstLookTime)));
  }
  return unmet.empty() ? absl::OkStatus() : TimedOut(client, flags, goal, unmet);
}

}  // namespace api::cli::resources
