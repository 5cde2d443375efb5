// Names the resources that are stuck, their adapters' runners, and the deletions that are overdue.

#include <absl/strings/str_format.h>

#include "api/cli/core/grants.h"
#include "api/cli/doctor/checks.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"

namespace api::cli::doctor {
namespace {

void JudgeAdapterBacklog(const JsonValue& backlog, Findings& findings) {
  const std::string lease = TextAt(backlog, "lease");
  std::vector<std::string> tenants;
  for (const JsonValue& runner : ListAt(backlog, "runners")) {
    const std::string tenant = projections::TenancyText(TenancyAt(runner, "tenancy"));
    tenants.push_back(tenant.empty() ? "all tenants" : tenant);
  }
  const std::string runners =
      tenants.empty() ? "no runner holds the lease " + lease
                      : "a runner holds the lease " + lease + " for " + JoinTexts(tenants, "; ");
  const double stuck = NumberAt(backlog, "stuck");
  if (stuck == 0) {
    if (!tenants.empty()) {
      findings.Ok("adapters", runners);
    }
    return;
  }
  const double unserved = NumberAt(backlog, "stuckWithoutRunner");
  std::string what = absl::StrFormat(
      "the adapter %s has %.0f stuck %s of the kind %s (%s has waited since %s); %s",
      TextAt(backlog, "adapter"), stuck, stuck == 1 ? "resource" : "resources",
      TextAt(backlog, "kind"), TextAt(backlog, "oldest.name"), TextAt(backlog, "oldest.since"),
      runners);
  if (unserved > 0 && !tenants.empty()) {
    what += absl::StrFormat(", which leaves out %.0f of them", unserved);
  }
  findings.Warn("adapters", what,
                unserved > 0 ? "Start the adapter. If it runs without `halo adapter run`, or for "
                               "one tenant only, read its log."
                             : "Read the runner's log, and `halo get KIND --reports`.");
}

// Returns what holds the deletion up, and the advice.
std::pair<std::string, std::string> ExplainOverdueDeletion(const JsonValue& item) {
  if (const std::string refusal = TextAt(item, "refusal"); !refusal.empty()) {
    return {"it is blocked: " + refusal,
            "Remove the cause, or cancel the deletion with `halo restore`."};
  }
  if (FlagAt(item, "due")) {
    return {"its delay ended at " + TextAt(item, "deleteAfter") + ", and Halo still waits",
            "After a start or an outage, a replica serves for up to an hour before it deletes. "
            "Halo also waits while it doubts the time. Until then `halo restore` cancels it."};
  }
  return {"it is now due at " + TextAt(item, "deleteAfter"),
          "Each restore or loss of writes starts a delay over. If the resource is to go, run "
          "`halo delete --now`."};
}

void JudgeOverdueDeletions(const JsonValue& overdue, Findings& findings) {
  const JsonArray& items = ListAt(overdue, "items");
  for (const JsonValue& item : items) {
    const auto [cause, advice] = ExplainOverdueDeletion(item);
    findings.Warn(
        "deletions",
        absl::StrFormat("the deletion of %s %s (%s) has waited since %s, over twice its delay; %s",
                        TextAt(item, "kind"), TextAt(item, "name"), TextAt(item, "id"),
                        TextAt(item, "requestedAt"), cause),
        advice);
  }
  if (const double more = NumberAt(overdue, "total") - static_cast<double>(items.size());
      more > 0) {
    findings.Warn("deletions",
                  absl::StrFormat("further deletions that have waited that long: %.0f", more),
                  "`halo get KIND` shows them as waiting.");
  }
}

}  // namespace

void CheckBacklog(const ServerFlags& server, const std::set<std::string>& stuck_kinds,
                  Findings& findings) {
  // A refusal would be counted and audited, so only an admin asks.
  const JsonValue me = CallServer(server, "me").value_or(JsonValue());
  const bool is_admin = std::ranges::count(NamesAt(me, "permissions"), "admin") > 0;
  const JsonValue backlog =
      is_admin ? CallServer(server, "backlog").value_or(JsonValue()) : JsonValue();
  if (backlog.is_null()) {
    for (const std::string& kind : stuck_kinds) {
      findings.Warn("adapters", "resources of the kind " + kind + " are stuck",
                    "`halo wait KIND NAME --for Reconciled` names the adapter that one waits for.");
    }
    findings.all.push_back({Grade::kSkip, "adapters",
                            "runners and overdue deletions are not checked; that needs an admin, "
                            "and the API's port of a ready server"});
    return;
  }
  for (const JsonValue& adapter : ListAt(backlog, "adapters")) {
    JudgeAdapterBacklog(adapter, findings);
  }
  JudgeOverdueDeletions(ValueAt(backlog, "overdueDeletions"), findings);
}

}  // namespace api::cli::doctor
