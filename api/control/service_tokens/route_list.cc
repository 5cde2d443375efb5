#include "api/control/service_tokens/route_list.h"

#include "api/access/authorization.h"
#include "api/control/service_tokens/gate.h"

namespace api {
namespace {

const char* AccessName(Access access) {
  switch (access) {
    case Access::kPublic:
      return "public";
    case Access::kResources:
      return "resources";
    case Access::kEdit:
      return "edit";
    case Access::kReport:
      return "report";
    case Access::kForceDelete:
      return "force-delete";
    case Access::kUndo:
      return "undo";
    case Access::kBrowse:
      return "browse";
    case Access::kSelf:
      return "self";
    case Access::kEnrollment:
      return "enrollment";
    case Access::kGateway:
      return "gateway";
    case Access::kFleetOrDevice:
      return "fleet-or-device";
    case Access::kDevice:
      return "device";
    case Access::kWorkload:
      return "workload";
    case Access::kScim:
      return "scim";
    case Access::kProxy:
      return "proxy";
    case Access::kFlags:
      return "flags";
    case Access::kSession:
      return "session";
    case Access::kRead:
      return "read";
    case Access::kOperate:
      return "operate";
    case Access::kApprove:
      return "approve";
    case Access::kAudit:
      return "audit";
    case Access::kAdmin:
      return "admin";
  }
  std::abort();
}

void WriteAdmittedRoles(Access access, JsonWriter& json) {
  json.Key("roles").BeginArray();
  for (const char* role : {"viewer", "operator", "approver", "auditor", "admin", "editor",
                           "adapter", "flags", kClientRole, kSystemRole}) {
    if (Allows({role}, access)) {
      json.String(role);
    }
  }
  json.EndArray();
  json.Key("admitsConfined").Bool(Allows({"admin", {{"any", "tenant"}}}, access));
}

Response ListRoutes(const Dispatcher& dispatcher, const Call& /*call*/) {
  auto routes = dispatcher.rows();
  std::ranges::sort(routes, {},
                    [](const auto& route) { return std::tie(route->pattern, route->method); });
  Response response;
  JsonWriter json(response.body);
  json.BeginObject().Key("routes").BeginArray();
  for (const auto& route : routes) {
    json.BeginObject();
    json.Key("method").String(route->method == kAnyMethod ? "*" : MethodName(route->method));
    json.Key("path").String(route->pattern).Key("access").String(AccessName(route->access));
    WriteAdmittedRoles(route->access, json);
    json.Key("needsPerson")
        .Bool(NeedsAPerson(route->access, route->pattern, route->method != Method::kGet));
    json.EndObject();
  }
  json.EndArray().EndObject();
  return response;
}

}  // namespace

void AddRouteList(Host& host) {
  host.routes.Add({{Method::kGet, "/api/v1/routes", Access::kAdmin,
                    Immediate{std::bind_front(ListRoutes, std::cref(host.routes))}}});
}

}  // namespace api
