#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "api/control/requests/review.h"
#include "api/control/requests/routes.h"
#include "api/control/shared/versions.h"
#include "api/dispatch/commit.h"
#include "api/policy/fields.h"
#include "api/policy/messages.h"
#include "api/policy/policy.h"
#include "api/policy/proposals/markdown.h"
#include "engine/base/guard.h"
#include "engine/base/utf8.h"

namespace api {
namespace {

// The summary goes into the audit entry and the body of the pull request.
constexpr std::size_t kMaxToggleSummaryBytes = 32768;

// Fills in `work`, or returns the refusal.
using ProposalPlanner = std::optional<Response> (*)(const Call&, EffectWork&);

std::optional<Response> PlanStatusChange(const Call& call, EffectWork& work) {
  const std::string name(call.request->PathParameter("name"));
  const auto body = JsonFields::OfBody(call.request->body(), kMaxRequestBodyBytes);
  if (body.is_too_long()) {
    return ControlError(400, body.Refusal());
  }
  const std::string status = body.Text("status");
  if (status != "running" && status != "paused" && status != "concluded") {
    return ControlError(422, "status must be one of running, paused, concluded");
  }
  if (call.policy.good == nullptr) {
    return PolicyNotLoaded();
  }
  const policy::Experiment* experiment = call.policy.good->FindExperiment(name);
  if (experiment == nullptr) {
    return ControlError(404, "experiment not found");
  }
  if (const std::string now = TextOr(experiment->json, "status", "draft");
      NamesOtherVersion(*call.request, now)) {
    return ControlError(412, "the experiment's status is now " + now);
  }
  if (experiment->status == status) {
    return ControlError(409, "experiment is already " + status);
  }
  work.audit = AuditDraftOf(call, "experiment.status", name, {{"status", status}});
  work.branch_prefix = absl::StrFormat("halos/status-%s-%s", status, name);
  work.title = absl::StrFormat("Set experiment %s to %s", name, status);
  work.body =
      absl::StrFormat("%s proposes to set the experiment %s to %s.\n",
                      proposals::CodeSpan(call.caller.actor), proposals::CodeSpan(name), status);
  work.edits = {{"Experiment", name, {"status"}, JsonValue(status)}};
  return std::nullopt;
}

// Turns the fields of a toggle proposal into edits. A wrong type is a fault of the body.
class ToggleChange {
 public:
  ToggleChange(std::string name, const JsonFields& body)
      : name_(std::move(name)), rule_(body.Text("rule")) {
    if (const JsonValue* value = body.Member("default", boost::json::kind::bool_)) {
      Add("default", {"default"}, *value);
    }
    if (const JsonValue* value = body.Member("expires", boost::json::kind::string)) {
      policy::Toggle probe;
      probe.json.emplace_object()["expires"] = *value;
      Demand(probe.LastDay().has_value(), "expires must be a date written as YYYY-MM-DD");
      Add("expires", {"expires"}, *value);
    }
    const std::size_t without_rule = edits.size();
    if (const JsonValue& value = body.Value("percent"); !value.is_null()) {
      body.Fail(value.is_number() ? "" : "percent must be a number");
      const double percent = NumberAt(value, "");
      Demand(percent >= 0 && percent <= 100, "percent must be from 0 to 100");
      Add("percent", {"rules", rule_, "percent"}, value);
    }
    // Adding comes first, so that the only entry of a list can be exchanged.
    for (const std::string list : {"Rings", "Groups", "Users"}) {
      AddList(body, "add" + list, engine::LowerCase(list), Action::kAppend);
      AddList(body, "remove" + list, engine::LowerCase(list), Action::kRemove);
    }
    const bool needs_rule = edits.size() > without_rule;
    Demand(!edits.empty(), "nothing to change");
    Demand(summary.size() <= kMaxToggleSummaryBytes, "the changes have over 32768 bytes of text");
    Demand(!needs_rule || !rule_.empty(), "rule is required to change a percent or a list");
    Demand(needs_rule || rule_.empty(), "rule needs a percent or a list to change");
  }

  std::vector<proposals::Edit> edits;
  std::string summary;
  std::string problem;  // The first reason for a 422.

 private:
  using Action = proposals::Edit::Action;

  void Demand(bool holds, const std::string& otherwise) {
    problem = holds || !problem.empty() ? problem : otherwise;
  }

  void Add(const std::string& field, const policy::Names& path, const JsonValue& value,
           Action action = Action::kSet) {
    absl::StrAppendFormat(&summary, "%s%s%s=%s", summary.empty() ? "" : "; ",
                          path.size() > 1 ? "rule " + rule_ + ": " : "", field,
                          CanonicalJson(value));
    edits.push_back({"Toggle", name_, path, value, action});
  }

  void AddList(const JsonFields& body, const std::string& field, const std::string& key,
               Action action) {
    policy::Names entries = body.Texts(field);
    for (std::string& entry : entries) {
      const bool is_line = policy::Printable(entry) == entry;
      entry = TrimTyped(entry);
      Demand(is_line && !entry.empty() && engine::CountCharacters(entry) <= 256,
             "each entry of " + field + " must be one line of 1 to 256 characters");
    }
    if (!entries.empty()) {
      Add(field, {"rules", rule_, key}, JsonTexts(entries), action);
    }
  }

  std::string name_;
  std::string rule_;
};

std::optional<Response> PlanToggleChange(const Call& call, EffectWork& work) {
  const std::string name(call.request->PathParameter("name"));
  const auto body = JsonFields::OfBody(call.request->body(), kMaxRequestBodyBytes);
  const std::string reason = TrimTyped(body.Text("reason"));
  const ToggleChange change(name, body);
  const JsonFields::NameList known = {"reason",       "rule",     "default",     "expires",
                                      "percent",      "addRings", "removeRings", "addGroups",
                                      "removeGroups", "addUsers", "removeUsers"};
  // A member that may ask for a change is refused, so that no change is proposed in part.
  body.RefuseUnknown(known, JsonFields::ExtraTexts::kIgnore);
  body.Fail(body.Has("effect") ? "a proposal cannot change effect" : body.FindMisspelling(known));
  if (!body.fault().empty()) {
    return ControlError(400, body.Refusal());
  }
  if (reason.empty() || engine::CountCharacters(reason) > 500) {
    return ControlError(422, "reason required (<=500 chars)");
  }
  if (!change.problem.empty()) {
    return ControlError(422, change.problem);
  }
  if (call.policy.good == nullptr) {
    return PolicyNotLoaded();
  }
  const policy::Toggle* toggle = call.policy.good->FindToggle(name);
  if (toggle == nullptr) {
    return ControlError(404, "toggle not found");
  }
  if (NamesOtherVersion(*call.request, VersionOfToggle(*toggle))) {
    return ControlError(412, "the policy has another default, expiry or rule for the toggle");
  }
  work.audit =
      AuditDraftOf(call, kToggleAction, name, {{"change", change.summary}, {"reason", reason}});
  work.branch_prefix = "halos/toggle-" + name;
  work.title = "Change toggle " + name;
  work.body = absl::StrFormat("%s proposes this change to the toggle %s:\n\n%s\nReason:\n\n%s",
                              proposals::CodeSpan(call.caller.actor), proposals::CodeSpan(name),
                              proposals::InertText(change.summary), proposals::InertText(reason));
  work.edits = change.edits;
  return std::nullopt;
}

std::optional<Response> PlanProposal(ProposalPlanner plan, const PolicyWriter& writer,
                                     const Call& call, EffectWork& work) {
  std::optional<Response> refusal = plan(call, work);
  if (!refusal && !writer.has_repository()) {
    return ControlError(501, "no policy writer configured (portal policyRepoDir)");
  }
  return refusal;
}

template <ProposalPlanner Plan>
Blocking ProposalAction(PolicyWriter& owner) {
  const auto check = [](const PolicyWriter& writer, const Call& call) {
    EffectWork work;
    return PlanProposal(Plan, writer, call, work);
  };
  return owner.Action(check, [](PolicyWriter& writer, const Call& call) {
    EffectWork work;
    const std::optional<Response> refusal = PlanProposal(Plan, writer, call, work);
    // The step finds the stored answer of an Idempotency-Key.
    const auto end = writer.EndAfter(&call, [&](const engine::DecideContext& context) {
      const std::string freeze = FreezeOnWork(call.policy.good.get(), work, context);
      if (refusal || GUARD("freeze.holds-proposal", freeze.empty())) {
        return StepDecision{refusal};
      }
      return StepDecision{ControlError(409, freeze)};
    });
    return end ? *end : writer.Run(call, work);
  });
}

}  // namespace

void AddProposalRoutes(Host& host, PolicyWriter& writer) {
  host.routes.Add({
      {Method::kPost, "/api/v1/experiments/{name}/status", Access::kOperate,
       ProposalAction<PlanStatusChange>(writer)},
      {Method::kPost, "/api/v1/toggles/{name}/propose", Access::kAdmin,
       ProposalAction<PlanToggleChange>(writer)},
  });
}

}  // namespace api
