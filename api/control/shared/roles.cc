#include "api/control/shared/roles.h"

#include <array>

#include "api/common/quoting.h"
#include "api/dispatch/commit.h"
#include "api/dispatch/csrf.h"
#include "api/policy/assign.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// Each role brings one permission of its own.
struct Role {
  std::string_view name;
  Access access;
  const char* permission;
};
constexpr std::array kPeopleRoles = {
    Role{"viewer", Access::kRead, "read"}, Role{"operator", Access::kOperate, "operate"},
    Role{"approver", Access::kApprove, "approve"}, Role{"auditor", Access::kAudit, "audit"},
    Role{"admin", Access::kAdmin, "admin"}};

}  // namespace

bool IsRole(std::string_view name) {
  return std::ranges::count(kPeopleRoles, name, &Role::name) > 0;
}

std::vector<std::string> PermissionNames(const Caller& caller) {
  std::vector<std::string> names;
  for (const Role& role : kPeopleRoles) {
    if (caller.May(role.access)) {
      names.emplace_back(role.permission);
    }
  }
  return names;
}

Authorizer::Authorizer(Host& host, RefusalAudit& refusals)
    : refusals_(refusals),
      denied_(host, "halo_server_authz_denied_total", "Requests that lacked a permission.") {}

void Authorizer::Grant(Call& call) {
  Caller& caller = call.caller;
  std::vector<std::string> held = std::exchange(caller.roles, {});
  if (call.policy.good != nullptr) {
    std::ranges::move(policy::RolesOf(*call.policy.good, caller.groups), std::back_inserter(held));
  }
  caller.permissions = {Access::kSession};
  for (const Role& role : kPeopleRoles) {
    if (std::ranges::count(held, role.name) > 0) {
      caller.roles.emplace_back(role.name);
      caller.permissions.push_back(role.access);
      if (role.access != Access::kAudit) {
        caller.permissions.push_back(Access::kRead);
      }
    }
  }
  caller.is_admin = std::ranges::count(held, "admin") > 0;
}

std::optional<Denial> Authorizer::Check(Access access, const Call& call) {
  const Request& request = *call.request;
  if (!GUARD("people.same-origin", !MayBeForged(request))) {
    return Denial{
        RefuseRequest(request, ProblemCode::kPermissionDenied, "cross-origin request rejected")};
  }
  if (GUARD("people.permission", call.caller.May(access))) {
    return std::nullopt;
  }
  const std::string need = std::ranges::find(kPeopleRoles, access, &Role::access)->permission;
  const std::string route = RouteLabel(request);
  denied_.Add({{"route", route}});
  const engine::AuditDraft entry =
      AuditDraftOf(call, "authz.deny", std::string(request.path().substr(0, 512)),
                   {{"route", route},
                    {"method", std::string(request.method_name())},
                    {"need", need},
                    {"roles", JoinTexts(call.caller.roles)}});
  return Denial{
      RefuseRequest(request, ProblemCode::kPermissionDenied, need + " permission required"),
      [this, entry](engine::Deadline deadline) { refusals_.Record(entry, deadline); }};
}

}  // namespace api
