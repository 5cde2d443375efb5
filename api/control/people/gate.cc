#include "api/control/people/gate.h"

#include "api/policy/assign.h"
#include "engine/base/guard.h"

namespace api {
namespace {

Response RefuseSession(const Request& request, std::string_view why = "login required") {
  return RefuseRequest(request, ProblemCode::kUnauthenticated, why)
      .With("WWW-Authenticate", "Bearer");
}

std::vector<Grant> GrantsUnder(const policy::Current& policy, std::string_view user,
                               const policy::Names& groups) {
  return policy.good == nullptr ? std::vector<Grant>()
                                : policy::GrantsOf(*policy.good, user, groups);
}

}  // namespace

bool PeopleGate::Claims(Access access, const Request& request) const {
  if (request.Header("Authorization")) {
    return false;
  }
  const std::string_view cookie = CookieIn(request, kSessionCookie);
  if (IsForPeople(access)) {
    return !settings_.dev_user.empty() || !cookie.empty();
  }
  if (!settings_.dev_user.empty()) {
    return IsResourceApi(access) && !admission_.is_open();
  }
  // Cookies ignore ports, so that of another server must not close a resource API that is open.
  return IsResourceApi(access) && !cookie.empty() && sessions_.Open(cookie).has_value();
}

std::optional<Cookie> PeopleGate::SessionOf(const Call& call) const {
  return sessions_.Open(CookieIn(*call.request, kSessionCookie));
}

Gate::Verdict PeopleGate::Admit(Access access, Call& call) {
  const bool is_dev = !settings_.dev_user.empty();
  if (is_dev && !admission_.is_open() &&
      GUARD_AGAINST("open.forwarded", IsForwarded(*call.request))) {
    return Denial{RefuseSession(*call.request, "--dev-insecure-user does not serve a proxy")};
  }
  const std::optional<Cookie> session =
      is_dev ? Cookie{settings_.dev_user, settings_.dev_groups} : SessionOf(call);
  if (!session) {
    return Denial{RefuseSession(*call.request)};
  }
  call.caller.actor = session->user;
  call.caller.groups = session->groups;
  if (!is_dev) {
    return session->groups_key.empty() ? Passed::kIfStoreConfirms
                                       : Passed::kIfLookUpAndStoreConfirm;
  }
  policy::Names roles = settings_.dev_roles;
  if (settings_.dev_admin) {
    roles.emplace_back("admin");
  }
  GrantToPerson(roles, access, call);
  std::optional<Denial> denial = Authorize(access, call);
  return denial ? Verdict(*std::move(denial)) : Passed::kYes;
}

std::optional<Response> PeopleGate::LookUp(Call& call) {
  Cookie session = SessionOf(call).value_or(Cookie());
  const absl::Status loaded = sessions_.LoadGroups(
      session,
      engine::Deadline::After(std::chrono::seconds(2)).EarlierOf(call.request->deadline()));
  if (!loaded.ok()) {
    return absl::IsNotFound(loaded) ? RefuseSession(*call.request)
                                    : call.gate->WithoutStore(*call.request);
  }
  call.caller.groups = std::move(session.groups);
  return std::nullopt;
}

std::optional<Denial> PeopleGate::Confirm(Access access, Call& call, const ProvenView& view) {
  const std::optional<Cookie> session = SessionOf(call);
  const auto holds = session ? sessions_.Holds(*session, *view.ptr(), &call.caller.groups) : false;
  if (!holds.ok()) {
    return Denial{call.gate->WithoutStore(*call.request)};
  }
  if (!session || !*holds) {
    return Denial{RefuseSession(*call.request)};
  }
  call.renewed_cookie = sessions_.Renew(*call.request, *session);
  GrantToPerson(RolesOfSession(*session), access, call);
  return Authorize(access, call);
}

std::optional<Denial> PeopleGate::Authorize(Access access, Call& call) {
  // Without its policy the server cannot tell the user's roles.
  if (call.policy.is_configured && call.policy.good == nullptr && !call.caller.May(access)) {
    return Denial{RefuseRequest(*call.request, ProblemCode::kUnavailable, "policy not loaded")};
  }
  if (std::optional<Denial> denial = authorizer_.Check(access, call)) {
    return denial;
  }
  if (auto refusal = admission_.NameTenant(access, *call.request, call.caller)) {
    return Denial{*std::move(refusal)};
  }
  return std::nullopt;
}

Response PeopleGate::WithoutStore(const Request& request) const {
  return RefuseSession(request, "state store unavailable").With("Retry-After", "1");
}

bool PeopleGate::StillAdmits(const Call& call, const ProvenView& view) const {
  const std::optional<Cookie> session = SessionOf(call);
  policy::Names groups = call.caller.groups;
  if (settings_.dev_user.empty() &&
      !(session && sessions_.Holds(*session, *view.ptr(), &groups).value_or(false))) {
    return false;
  }
  const policy::Current now = policy_ == nullptr ? call.policy : policy_->Get();
  if (now.good == call.policy.good && groups == call.caller.groups) {
    return true;
  }
  const std::string& user = call.caller.actor;
  return GUARD("people.same-grants", GrantsUnder(now, user, groups) ==
                                         GrantsUnder(call.policy, user, call.caller.groups));
}

}  // namespace api
