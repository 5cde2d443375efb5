#include "api/control/people/capability.h"

#include "api/common/amounts.h"
#include "api/common/json.h"
#include "api/control/people/claims.h"
#include "api/control/people/gate.h"
#include "api/control/people/routes.h"
#include "engine/base/logging.h"

namespace api {
namespace {

// `loggedIn` only tells the console which page to begin with, so any view will do.
Response ShowLoginMethods(const LoginParts& parts, bool is_dev, const Call& call,
                          const LatestView& view) {
  const auto session = parts.sessions.Open(CookieIn(*call.request, kSessionCookie));
  const bool holds = session && parts.sessions.Holds(*session, *view.ptr()).value_or(false);
  const JsonObject methods{{"oidc", MissingForLogin(parts, call) == nullptr},
                           {"token", !parts.host.admission.tokens().empty()},
                           {"loggedIn", is_dev || holds}};
  return JsonResponse(200, CanonicalJson(methods)).With("Cache-Control", "no-store");
}

Response ShowCapabilities(bool has_kill_key, const Call& call) {
  return JsonResponse(
      200, CanonicalJson(JsonObject{{"killSwitch", has_kill_key},
                                    {"roles", JsonTexts(RoleNames(call.caller))},
                                    {"permissions", JsonTexts(PermissionNames(call.caller))}}));
}

absl::Status SetSessionTtl(SessionLimits& limits, const std::string& text) {
  limits.ttl = floor<std::chrono::seconds>(ParseDaysOrDuration(text).value_or(engine::Duration()));
  return limits.ttl >= std::chrono::minutes(5) && limits.ttl <= std::chrono::days(7)
             ? absl::OkStatus()
             : absl::InvalidArgumentError("must be a duration from 5m to 7d");
}

absl::Status SetSessionIdleTimeout(SessionLimits& limits, const std::string& text) {
  const std::optional<engine::Duration> timeout = ParseDelay(text);
  if (!timeout || (*timeout > engine::Duration() && *timeout < std::chrono::minutes(1))) {
    return absl::InvalidArgumentError("must be a duration of at least 1m, or 0 for no limit");
  }
  limits.idle_timeout = floor<std::chrono::seconds>(*timeout);
  return absl::OkStatus();
}

}  // namespace

std::vector<Flag> PeopleCapability::Flags() {
  const auto set_groups = [this](const std::string& text) {
    const JsonValue list = ParseJson(text).value.value_or(nullptr);
    dev_groups = list.is_array() ? NamesAt(list, "") : GroupsInLoginText(text);
    return absl::OkStatus();
  };
  const auto set_roles = [this](const std::string& text) {
    dev_roles = CommaSeparated(text);
    return std::ranges::all_of(dev_roles, IsControlPlaneRole)
               ? absl::OkStatus()
               : absl::InvalidArgumentError(
                     "must list viewer, operator, approver, auditor or admin");
  };
  return {
      {{"session-ttl", "", "halo.session_ttl", "DURATION",
        "how long a session lasts from its login; 5m to 7d (12h)"},
       std::bind_front(SetSessionTtl, std::ref(session_limits))},
      {{"session-idle-timeout", "", "halo.session_idle_timeout", "DURATION",
        "end a browser's session after this time without a request; 0 is never (1h)"},
       std::bind_front(SetSessionIdleTimeout, std::ref(session_limits))},
      {{"dev-insecure-user", "", "", "NAME",
        "for development: switch login off and act as this user"},
       TextTo(dev_user)},
      {{"dev-insecure-groups", "", "", "GROUP,...",
        "the groups of --dev-insecure-user; write a JSON list if a name has a comma"},
       set_groups},
      {{"dev-insecure-roles", "", "", "ROLE,...", "further roles of --dev-insecure-user"},
       set_roles},
      {{"dev-insecure-admin", "", "", "", "make --dev-insecure-user an admin"},
       SwitchTo(dev_admin)},
  };
}

const Sessions& PeopleCapability::Install(Host& host, const SharedParts& shared,
                                          const policy::Source* policy) const {
  if (!dev_user.empty()) {
    engine::Log(engine::Severity::kWarning, "--dev-insecure-user switches login off",
                {{"user", dev_user}});
  }
  const auto& sessions =
      host.Keep<Sessions>(host, shared.portal, shared.provisioning, session_limits);
  host.admission.AddGate(
      host.Keep<PeopleGate>(*this, sessions, host.admission, shared.authorizer, policy));
  const LoginParts parts{host, shared, sessions};
  AddLoginRoutes(parts);
  AddCliLoginRoutes(parts, !dev_user.empty());
  // These wait for the store. A slow identity provider must not delay them.
  auto& pool = host.Keep<Workers>(1, 256);
  AddOperatorLoginRoutes(parts, pool);
  AddLogoutRoutes(parts, pool);
  host.routes.Add({{Method::kGet, "/auth/methods", Access::kPublic,
                    Read{std::bind_front(ShowLoginMethods, parts, !dev_user.empty())}},
                   {Method::kGet, "/api/v1/capabilities", Access::kSelf,
                    Immediate{std::bind_front(ShowCapabilities, shared.kill_key.has_value())}}});
  return sessions;
}

}  // namespace api
