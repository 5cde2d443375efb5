#include "api/control/console/capability.h"
#include "api/control/console/profile.h"
#include "api/control/fleet/launchers.h"
#include "api/control/handlers.h"
#include "api/dispatch/service_account.h"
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

void WriteServerFeatures(const SharedParts& shared, bool is_login_off, const Call& call,
                         JsonWriter& json) {
  const Portal& portal = shared.portal;
  const auto control = ControlSetup::Of(shared);
  WriteIfSet("supportURL", portal.support_url, json);
  if (is_login_off) {
    json.Key("devInsecure").Bool(true);
  }
  json.Key("features").BeginObject();
  json.Key("policy").Bool(call.policy.is_configured);
  json.Key("killSwitch").Bool(control.has_kill_key || !control.ServesFleet(call));
  json.Key("proposals").Bool(!portal.policy_repo_dir.empty()).EndObject();
}

Response ShowMe(const SharedParts& shared, bool is_login_off, const Call& call) {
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
  WriteTexts("groups", caller.groups, json);
  WriteTexts("roles", caller.roles, json);
  json.Key("admin").Bool(caller.is_admin);
  WriteTexts("permissions", PermissionNames(caller), json);
  json.Key("ring").String(own.ring() == nullptr ? "" : own.ring()->name);
  WriteIfSet("release", own.ring() == nullptr ? "" : own.ring()->release, json);
  WriteUserVariants(org, caller.actor, own.ring(), json.Key("variants"));
  own.WriteProfile(json);
  json.Key("selfService").Bool(offer.enabled);
  const JsonArray unconfigured = WriteLaunchers(shared.portal, offer, json);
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
  WriteServerFeatures(shared, is_login_off, call, json.EndArray());
  json.EndObject();
  return response;
}

Response ShowCatalog(const Portal& portal, const Call& call) {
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
Read SelfServiceRead(const std::function<Response(const Call&)>& show) {
  return {[show](const Call& call, const LatestView& /*view*/) {
    return LongRead([show, call](const auto& /*gone*/) { return show(call); });
  }};
}

}  // namespace

void AddSelfServiceRoutes(Host& host, const SharedParts& shared, bool is_login_off) {
  host.routes.Add({
      {Method::kGet, "/api/v1/me", Access::kSession,
       SelfServiceRead(std::bind_front(ShowMe, shared, is_login_off))},
      {Method::kGet, "/api/v1/catalog", Access::kSession,
       SelfServiceRead(std::bind_front(ShowCatalog, std::cref(shared.portal)))},
  });
}

}  // namespace api
