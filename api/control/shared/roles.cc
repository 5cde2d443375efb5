#include "api/control/shared/roles.h"

#include "api/access/csrf.h"
#include "api/common/quoting.h"
#include "api/dispatch/commit.h"
#include "api/policy/assign.h"
#include "engine/base/guard.h"

namespace api {

void GrantToPerson(const std::vector<std::string>& roles, Access access, Call& call) {
  std::vector<Grant> grants;
  if (call.policy.good != nullptr) {
    grants = policy::GrantsOf(*call.policy.good, call.caller.actor, call.caller.groups);
  }
  for (const std::string& role : roles) {
    if (std::ranges::count(grants, Grant{role}) == 0) {
      grants.push_back({role});
    }
  }
  call.caller.permissions = {Access::kSession};
  SetGrants(std::move(grants), access, call.caller);
}

Authorizer::Authorizer(Host& host, RefusalAudit& refusals)
    : refusals_(refusals),
      denied_(host, "halo_server_authz_denied_total", "Requests that lacked a permission.") {}

std::optional<Denial> Authorizer::Check(Access access, const Call& call) {
  const Request& request = *call.request;
  if (GUARD_AGAINST("people.same-origin", MayBeForged(request))) {
    return Denial{
        RefuseRequest(request, ProblemCode::kPermissionDenied, "cross-origin request rejected")};
  }
  if (GUARD("people.permission", call.caller.May(access))) {
    return std::nullopt;
  }
  const std::string need = PermissionFor(access);
  const std::string route = RouteLabel(request);
  denied_.Add({{"route", route}});
  engine::AuditDraft entry =
      AuditDraftOf(call, "authz.deny", std::string(request.path().substr(0, 512)),
                   {{"route", route},
                    {"method", std::string(request.method_name())},
                    {"need", need},
                    {"roles", JoinTexts(RoleNames(call.caller))}});
  std::string why = need + " permission required";
  if (const auto& grants = call.caller.grants;
      !std::ranges::all_of(grants, &Grant::is_for_control_plane)) {
    std::vector<std::string> texts(grants.size());
    std::ranges::transform(grants, texts.begin(), &Grant::ToString);
    if (texts.size() > 5) {
      texts.resize(5);
      texts.emplace_back("and more");
    }
    entry.details["grants"] = JoinTexts(texts, ", ");
    why = "the caller's grants do not allow this: " + entry.details["grants"];
  }
  return Denial{RefuseRequest(request, ProblemCode::kPermissionDenied, why),
                [this, entry](engine::Deadline deadline) { refusals_.Record(entry, deadline); }};
}

}  // namespace api
