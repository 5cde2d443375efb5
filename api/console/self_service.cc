#include "api/access/service_account.h"
#include "api/console/capability.h"
#include "api/console/profile.h"
#include "api/console/server_features.h"
#include "api/control/devices/launchers.h"
#include "api/control/shared/parts.h"
#include "api/policy/group_order.h"
#include "api/policy/views.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// Writes the member `launchers`, and returns those that are enabled but not configured.
JsonArray WriteLaunchers(const Portal& portal, const policy::SelfService& offer, JsonWriter& json) {
  JsonArray unconfigured;
  json.Key("launchers").BeginArray();
  for (const std::string& launcher : offer.launchers) {
    if (!offer.enabled || !IsLauncher(launcher)) {
      continue;
    }
    if (const std::string missing = MissingForLauncher(portal, launcher); missing.empty()) {
      json.String(launcher);
    } else {
      unconfigured.push_back(JsonObject{{"launcher", launcher}, {"missing", missing}});
    }
  }
  json.EndArray();
  return unconfigured;
}

void WriteServerFeatures(const ServerFeatures& features, const Call& call, const engine::View& view,
                         JsonWriter& json) {
  WriteIfSet("supportURL", features.shared.portal.support_url, json);
  if (features.setup.is_login_off) {
    json.Key("devInsecure").Bool(true);
  }
  features.Write(call, view, json.Key("features"));
}

void WriteGrantsAndDimensions(const Caller& caller, const TenantOptions& tenants,
                              JsonWriter& json) {
  json.Key("grants").BeginArray();
  for (const Grant& grant : caller.grants) {
    json.Value(grant.ToJson());
  }
  json.EndArray();
  if (!tenants.enabled) {
    return;
  }
  json.Key("tenantDimensions").BeginArray();
  for (const TenantDimension& dimension : tenants.dimensions) {
    json.BeginObject().Key("key").String(dimension.key).Key("required").Bool(dimension.required);
    WriteIfSet("header", dimension.header, json);
    json.EndObject();
  }
  json.EndArray();
}

Response ShowMe(const ServerFeatures& features, const TenantOptions& tenants, Call call,
                const engine::View& view) {
  if (!GUARD("me.no-policy", call.caller.May(Access::kSession))) {
    call.policy = {};
  }
  if (call.policy.is_configured && call.policy.good == nullptr) {
    return PolicyNotLoaded();
  }
  const policy::Policy none;
  const policy::Policy& org = call.policy.good == nullptr ? none : *call.policy.good;
  const policy::SelfService& offer = org.self_service;
  const Caller& caller = call.caller;
  const OwnProfile own(org, caller.actor, caller.groups);
  Response response;
  JsonWriter json(response.body);
  json.BeginObject().Key("id").String(caller.actor).Key("org").String(org.org);
  WriteIfSet("kind", IsServiceAccount(caller.actor) ? "service-account" : "", json);
  WriteTexts("groups", policy::NamedGroupsFirst(&org, caller.groups), json);
  WriteTexts("roles", RoleNames(caller), json);
  WriteGrantsAndDimensions(caller, tenants, json);
  json.Key("admin").Bool(caller.is_admin);
  WriteTexts("permissions", PermissionNames(caller), json);
  json.Key("ring").String(own.ring() == nullptr ? "" : own.ring()->name);
  WriteIfSet("release", own.ring() == nullptr ? "" : own.ring()->release, json);
  WriteUserVariants(org, caller.actor, own.ring(), json.Key("variants"));
  own.WriteProfile(json);
  json.Key("selfService").Bool(offer.enabled);
  const JsonArray unconfigured = WriteLaunchers(features.shared.portal, offer, json);
  if (!unconfigured.empty()) {
    json.Key("launchersNeedSetup").Bool(true);
  }
  if (!unconfigured.empty() && GUARD("me.launcher-setup", caller.is_admin)) {
    json.Key("launcherSetup").Value(unconfigured);
  }
  WriteTexts("requestable", offer.enabled ? offer.requestable : policy::Names(), json);
  json.Key("optInRings").BeginArray();
  for (const policy::Ring& ring : org.rings) {
    if (offer.enabled && ring.opt_in) {
      json.String(ring.name);
    }
  }
  WriteServerFeatures(features, call, view, json.EndArray());
  json.EndObject();
  return response;
}

Response ShowCatalog(const Portal& portal, const Call& call, const engine::View& /*view*/) {
  if (call.policy.good == nullptr) {
    return PolicyNotLoaded();
  }
  const policy::Policy& org = *call.policy.good;
  Response response;
  JsonWriter json(response.body);
  OwnProfile(org, call.caller.actor, call.caller.groups)
      .WriteCatalog(call.caller, json.BeginObject());
  WriteLaunchers(portal, org.self_service, json);
  json.EndObject();
  return response;
}

// A worker answers, because a policy can be large.
Read SelfServiceRead(const std::function<Response(const Call&, const engine::View&)>& show) {
  return {[show](const Call& call, const LatestView& view) {
    return LongRead([show, call, view](const auto& /*gone*/) { return show(call, *view.ptr()); });
  }};
}

}  // namespace

void AddSelfServiceRoutes(Host& host, const SharedParts& shared, const ConsoleSetup& setup) {
  host.routes.Add({
      {Method::kGet, "/api/v1/me", Access::kSelf,
       SelfServiceRead(std::bind_front(ShowMe, ServerFeatures{host.store, shared, setup},
                                       std::cref(host.authenticator.options().tenant)))},
      {Method::kGet, "/api/v1/catalog", Access::kSession,
       SelfServiceRead(std::bind_front(ShowCatalog, std::cref(shared.portal)))},
  });
}

}  // namespace api
