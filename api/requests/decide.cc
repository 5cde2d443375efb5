#include <absl/strings/str_format.h>

#include "api/dispatch/body.h"
#include "api/dispatch/commit.h"
#include "api/policy/messages.h"
#include "api/proposals/markdown.h"
#include "api/requests/items.h"
#include "api/requests/routes.h"

namespace api {
namespace {

// Fills in the pull request that grants a ring or an MCP server.
absl::Status PlanGrant(const policy::Policy& org, const projections::AccessRequest& request,
                       EffectWork& work) {
  using proposals::CodeSpan;
  constexpr auto kAppend = proposals::Edit::Action::kAppend;
  if (!RequestableItems(org, request.kind).contains(request.item)) {
    return absl::NotFoundError("the policy no longer offers " + policy::Quoted(request.item));
  }
  work.branch_prefix = "halos/request-" + request.id;
  work.title = absl::StrFormat("Grant %s %s (request %s)", request.kind, request.item, request.id);
  work.body = absl::StrFormat(
      "%s asked for %s %s in request %s, and %s approved.\n\nJustification:\n\n%s",
      CodeSpan(request.user), request.kind, CodeSpan(request.item), CodeSpan(request.id),
      CodeSpan(work.audit.actor), proposals::InertText(request.justification));
  if (!work.note.empty()) {
    work.body += "\nNote of the approver:\n\n" + proposals::InertText(work.note);
  }
  if (request.kind == "ring-opt-in") {
    work.edits = {
        {"Ring", request.item, {"membership", "users"}, JsonTexts({request.user}), kAppend}};
    return absl::OkStatus();
  }
  const policy::Ring* ring = org.FindRing(request.ring);
  if (ring == nullptr) {
    return absl::NotFoundError("the requester has no ring, so there is no profile to change");
  }
  JsonArray servers;
  for (const JsonValue& server : org.self_service.catalog) {
    if (policy::TextAt(server, "name") == request.item) {
      servers.push_back(server);
    }
  }
  work.edits = {{"Profile", ring->profile, {"mcp", "servers"}, servers, kAppend}};
  work.body += "\n**Warning:** everyone on the profile " + CodeSpan(ring->profile) +
               " gets this server, not only the requester.\n";
  return absl::OkStatus();
}

Response DecideAccessRequest(PolicyWriter& writer, const Call& call, const std::string& action,
                             engine::Deadline deadline) {
  const std::string id(call.request->PathParameter("id"));
  std::optional<projections::AccessRequest> request;
  const auto look = [&](const engine::DecideContext& context) -> absl::StatusOr<Decision> {
    ASSIGN_OR_RETURN(const auto* requests, engine::ImageIn<projections::Requests>(context.view));
    request = requests->Find(id);
    return Decision{RefuseDecision(request, call.caller.actor).value_or(GoOn())};
  };
  if (auto end = EndOfRoute(RunStep(writer.store(), &call, look))) {
    return *end;
  }
  Body body(*call.request, kMaxRequestBodyBytes);
  EffectWork work{AuditDraftOf(call, action, id), TrimTyped(body.Text("note"))};
  work.audit.details = {
      {"user", request->user}, {"kind", request->kind}, {"item", request->item}, {"ticket", ""}};
  if (const std::string_view text = engine::Trim(call.request->body(), " \t\r\n");
      !body.fault().empty() && !text.empty() && text != "null") {
    return ControlError(400, "invalid JSON");
  }
  if (work.note.size() > kMaxJustificationBytes) {
    return ControlError(422, "note must have at most 1000 bytes");
  }
  if (action != kApproveAction) {
    return writer.Run(call, work, deadline);
  }
  if (!writer.has_repository() || request->kind == "model" || request->kind == "harness") {
    work.note += work.note.empty() ? "" : "\n";
    work.note += "No pull request was opened: a policy owner must apply this change.";
  } else if (call.policy.good == nullptr) {
    return PolicyNotLoaded();
  } else if (const absl::Status plan = PlanGrant(*call.policy.good, *request, work); !plan.ok()) {
    return PullRequestFailure(plan);
  }
  return writer.Run(call, work, deadline);
}

// A decision and a requester never change, so an old view can refuse the requests that it has.
std::optional<Response> RefuseKnownRequest(const PolicyWriter& writer, const Call& call) {
  const engine::ViewPtr view = writer.store().main().Last();
  const auto requests = engine::ImageIn<projections::Requests>(*view);
  const auto request =
      requests.ok() ? (*requests)->Find(call.request->PathParameter("id")) : std::nullopt;
  return request ? RefuseDecision(request, call.caller.actor) : std::nullopt;
}

Response ApproveAccessRequest(PolicyWriter& writer, const Call& call, engine::Deadline deadline) {
  return DecideAccessRequest(writer, call, kApproveAction, deadline);
}

}  // namespace

void AddDecisionRoutes(Host& host, PolicyWriter& writer) {
  // A denial needs no clone, so it does not wait for the writer's thread.
  const auto deny = [&writer](const Call& call) {
    return DecideAccessRequest(writer, call, "request.deny", call.request->deadline());
  };
  host.routes.Add({
      {Method::kPost, "/api/v1/requests/{id}/approve", Access::kApprove,
       writer.InTurn(RefuseKnownRequest, ApproveAccessRequest)},
      {Method::kPost, "/api/v1/requests/{id}/deny", Access::kApprove,
       Blocking{&host.workers, deny}},
  });
}

}  // namespace api
