#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "api/control/requests/items.h"
#include "api/control/requests/review.h"
#include "api/control/requests/routes.h"
#include "api/dispatch/commit.h"
#include "api/policy/proposals/markdown.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// Fills in the pull request that grants a ring or an MCP server.
absl::Status PlanGrant(const policy::Policy& org, const projections::AccessRequest& request,
                       EffectWork& work) {
  using proposals::CodeSpan;
  ASSIGN_OR_RETURN(const proposals::Edit edit, GrantingEdit(org, request));
  work.edits = {edit};
  work.branch_prefix = "halos/request-" + request.id;
  work.title = absl::StrFormat("Grant %s %s (request %s)", request.kind, request.item, request.id);
  work.body = absl::StrFormat(
      "%s asked for %s %s in request %s, and %s approved.\n\nJustification:\n\n%s",
      CodeSpan(request.user), request.kind, CodeSpan(request.item), CodeSpan(request.id),
      CodeSpan(work.audit.actor), proposals::InertText(request.justification));
  if (!work.note.empty()) {
    work.body += "\nNote of the approver:\n\n" + proposals::InertText(work.note);
  }
  if (request.kind == "mcp-server") {
    work.body += "\n**Warning:** everyone on the profile " + CodeSpan(edit.name) +
                 " gets this server, not only the requester.\n";
  }
  return absl::OkStatus();
}

// Records the caller's approval if a rule covers the request. Returns the answer unless the request
// may now be granted.
std::optional<Response> GatherQuorum(PolicyWriter& writer, const Call& call,
                                     const projections::AccessRequest& request, EffectWork& work) {
  if (call.policy.good == nullptr && GUARD_AGAINST("quorum.no-policy", call.policy.is_configured)) {
    return PolicyNotLoaded();
  }
  const RequestReviewer reviewer(call.policy.good.get());
  governance::Ballot ballot = reviewer.BallotOf(request);
  if (ballot.rules.empty()) {
    return std::nullopt;
  }
  for (const bool stores_last : {false, true}) {
    const auto step = [&](const engine::DecideContext& context) {
      return reviewer.Approve(call, request.id, stores_last, ballot, context);
    };
    if (auto end = writer.EndAfter(stores_last ? nullptr : &call, step)) {
      return end;
    }
  }
  work.body += "\nApprovals:\n\n" + proposals::CodeBlock(ballot.Count().summary, "text");
  return std::nullopt;
}

Response DecideAccessRequest(const std::string& action, PolicyWriter& writer, const Call& call) {
  const std::string id(call.request->PathParameter("id"));
  std::optional<projections::AccessRequest> request;
  const auto look = [&](const engine::DecideContext& context) -> absl::StatusOr<StepDecision> {
    ASSIGN_OR_RETURN(const auto* requests, engine::ImageIn<projections::Requests>(context.view));
    request = requests->Find(id);
    StepDecision decision{RefuseDecision(request, action, call.caller.actor)};
    if (!decision.response && action == kApproveAction) {
      // An earlier release or an import may have left the requests of a leaver pending.
      ASSIGN_OR_RETURN(const bool is_admitted,
                       writer.provisioning().Admits(context, request->user));
      if (!GUARD("requests.requester-left", is_admitted)) {
        decision.response =
            ControlError(409, "the requester is deactivated or not provisioned; deny the request");
      }
    }
    return decision;
  };
  if (auto end = writer.EndAfter(&call, look)) {
    return *end;
  }
  const auto body =
      JsonFields::OfBody(call.request->body(), kMaxRequestBodyBytes, /*allow_nul=*/true);
  body.RefuseUnknown({"note"});
  EffectWork work{AuditDraftOf(call, action, id), TrimTyped(body.Text("note"))};
  work.audit.details = {{"user", request->user},
                        {"kind", request->kind},
                        {"item", request->item},
                        {"ticket", TextAt(ReviewOf(*request), "ticket")}};
  if (const std::string_view text = engine::Trim(call.request->body(), " \t\r\n");
      !body.fault().empty() && !text.empty() && text != "null") {
    return ControlError(400, body.Refusal());
  }
  if (work.note.size() > kMaxJustificationBytes) {
    return ControlError(422, "note must have at most 1000 bytes");
  }
  if (action != kApproveAction) {
    return writer.Run(call, work);
  }
  if (!writer.has_repository() || request->kind == "model" || request->kind == "harness") {
    work.note += work.note.empty() ? "" : "\n";
    work.note += "No pull request was opened: a policy owner must apply this change.";
  } else if (call.policy.good == nullptr) {
    return PolicyNotLoaded();
  } else if (const absl::Status plan = PlanGrant(*call.policy.good, *request, work); !plan.ok()) {
    return PullRequestFailure(plan);
  }
  if (auto end = GatherQuorum(writer, call, *request, work)) {
    return *std::move(end);
  }
  return writer.Run(call, work);
}

// A decision and a requester never change, so an old view can refuse the requests that it has.
std::optional<Response> RefuseKnownRequest(const std::string& action, const PolicyWriter& writer,
                                           const Call& call) {
  const engine::ViewPtr view = writer.store().main().Last();
  const auto requests = engine::ImageIn<projections::Requests>(*view);
  const auto request =
      requests.ok() ? (*requests)->Find(call.request->PathParameter("id")) : std::nullopt;
  return request ? RefuseDecision(request, action, call.caller.actor) : std::nullopt;
}

}  // namespace

void AddDecisionRoutes(Host& host, PolicyWriter& writer) {
  for (const std::string verb : {"approve", "deny", "withdraw"}) {
    const std::string action = "request." + verb;
    host.routes.Add({{Method::kPost, "/api/v1/requests/{id}/" + verb,
                      action == kWithdrawAction ? Access::kSession : Access::kApprove,
                      writer.Action(std::bind_front(RefuseKnownRequest, action),
                                    std::bind_front(DecideAccessRequest, action))}});
  }
}

}  // namespace api
