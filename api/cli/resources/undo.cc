// `halo undo`.

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/resources/differences.h"
#include "api/cli/resources/plan.h"
#include "api/cli/resources/preview.h"
#include "api/common/flag.h"
#include "api/common/json_path.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::cli::resources {
namespace {

// Names can repeat under other owners and tenants, so the id is there too.
std::string LabelInPlan(const JsonValue& item) {
  return absl::StrFormat("%s (%s)", LabelOf(item), Cell(item, "id"));
}

void PrintUndoConflicts(const JsonValue& plan, const std::set<std::string>& known,
                        std::ostream& out) {
  for (const JsonValue& conflict : ListAt(plan, "conflicts")) {
    if (!known.contains(TextAt(conflict, "id"))) {
      out << LabelInPlan(conflict) << TenantNote(TenancyAt(conflict, "tenancy"), out)
          << " stays: " << Printable(TextAt(conflict, "why")) << "\n";
    }
  }
}

// Whether the plan restores a resource whose deletion has begun, and does not merely wait.
bool Rebuilds(ResourceClient& client, const JsonValue& plan) {
  std::set<std::string> ids;
  for (const JsonValue& change : ListAt(plan, "changes")) {
    if (TextAt(change, "action") == "restore") {
      ids.insert(TextAt(change, "id"));
    }
  }
  const Query active{.search = "deleted_time is null", .is_brief = true};
  return client.ListByIds("resources", ids, active).value_or(Found()).total < ids.size();
}

void PrintPlanAsJson(ResourceClient& client, JsonValue plan, const MaskFlags& mask,
                     std::ostream& out) {
  for (std::size_t i = 0; i < ListAt(plan, "changes").size(); ++i) {
    JsonValue& change = plan.at("changes").at(i);
    for (const char* side : {"from", "to"}) {
      if (const JsonValue& state = ValueAt(change, side); state.is_object()) {
        change.at(side) =
            schemas::Masked(state, MaskOfResource(client, TextAt(change, "kind"), state, mask));
      }
    }
  }
  PrintJsonLine(plan, out);
}

void PrintUndoPlan(ResourceClient& client, const JsonValue& plan, const MaskFlags& mask,
                   bool rebuilds, Format format, std::ostream& out) {
  if (format == Format::kJson) {
    return PrintPlanAsJson(client, plan, mask, out);
  }
  for (const JsonValue& change : ListAt(plan, "changes")) {
    const std::string action = TextAt(change, "action");
    out << LabelInPlan(change) << TenantNote(TenancyAt(change, "tenancy"), out) << " would be "
        << Printable(action) << (action.ends_with('e') ? "d\n" : "ed\n");
    if (const std::string deletion = TextAt(change, "deletion");
        action == "revert" && !deletion.empty()) {
      out << (deletion == "scheduled" ? "  it will still be deleted unless you restore it\n"
                                      : "  its deletion would be cancelled\n");
    }
    PrintDifferenceLines(
        MaskedDifferences(client, TextAt(change, "kind"), WritablePart(ValueAt(change, "from")),
                          WritablePart(ValueAt(change, "to")), mask),
        out);
  }
  PrintUndoConflicts(plan, {}, out);
  out << (rebuilds ? kRestoreWarning : "");
  if (ListAt(plan, "changes").empty() && ListAt(plan, "conflicts").empty()) {
    out << "nothing to undo; --actor takes the whole name, as `halo history` shows it\n";
  }
}

absl::Status CheckPlanIsOfTenant(const ResourceClient& client, const JsonValue& plan) {
  for (const char* list : {"changes", "conflicts"}) {
    for (const JsonValue& item : ListAt(plan, list)) {
      if (!GUARD("cli.undo-tenant", client.IsOfNamedTenant(item))) {
        return absl::PermissionDeniedError(kTenantIgnored);
      }
    }
  }
  return absl::OkStatus();
}

absl::Status FailForConflicts(const JsonValue& plan) {
  const std::size_t count = ListAt(plan, "conflicts").size();
  return count == 0
             ? absl::OkStatus()
             : absl::FailedPreconditionError(absl::StrFormat(
                   "%d %s not taken back", count, count == 1 ? "resource was" : "resources were"));
}

// Turns an age into a time, and leaves the rest to the server.
std::string PointOfUndo(const std::string& text) {
  const auto time = ParseTimeAgo(text);
  return time ? engine::FormatTimestamp(*time) : text;
}

}  // namespace

absl::Status Undo(const UndoFlags& flags, Format format, std::ostream& out) {
  if (!flags.is_dry_run && engine::Trim(flags.reason, " \t\r\n").empty()) {
    return absl::InvalidArgumentError("give --reason, or --dry-run");
  }
  ResourceClient client;
  RETURN_IF_ERROR(client.Open(flags));
  JsonObject body{
      {"actor", flags.actor}, {"since", PointOfUndo(flags.since)}, {"reason", flags.reason}};
  if (flags.until) {
    body["until"] = PointOfUndo(*flags.until);
  }
  ASSIGN_OR_RETURN(const Reply planned, client.PostToControlPlane("undo?dryRun=All", body));
  const JsonValue& plan = planned.body;
  RETURN_IF_ERROR(CheckPlanIsOfTenant(client, plan));
  if (ListAt(plan, "changes").empty()) {
    PrintUndoPlan(client, plan, flags.mask, /*rebuilds=*/false, format, out);
    return flags.is_dry_run ? Flush(out) : FailForConflicts(plan);
  }
  const auto preview = std::bind_front(PrintUndoPlan, std::ref(client), std::cref(plan), flags.mask,
                                       Rebuilds(client, plan));
  if (const auto goes_on = PreviewAndAsk(flags, preview, format, out); !goes_on.value_or(false)) {
    return goes_on.status();
  }
  // The user has agreed only to the preview, so later changes and their conflicts stay out.
  body["until"] = ValueAt(plan, "until");
  JsonArray staying;
  for (const JsonValue& conflict : ListAt(plan, "conflicts")) {
    staying.push_back(ValueAt(conflict, "id"));
  }
  body["except"] = std::move(staying);
  ASSIGN_OR_RETURN(const Reply done, client.PostToControlPlane("undo", body));
  if (format == Format::kJson) {
    PrintPlanAsJson(client, done.body, flags.mask, out);
  } else {
    std::set<std::string> shown;
    for (const JsonValue& conflict : ListAt(plan, "conflicts")) {
      shown.insert(TextAt(conflict, "id"));
    }
    PrintUndoConflicts(done.body, shown, out);
    const std::size_t count = ListAt(done.body, "changes").size();
    out << count << (count == 1 ? " resource was" : " resources were") << " taken back\n";
  }
  RETURN_IF_ERROR(Flush(out));
  return FailForConflicts(done.body);
}

}  // namespace api::cli::resources
