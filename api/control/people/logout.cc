#include "api/control/people/routes.h"
#include "api/dispatch/commit.h"
#include "api/identity/user_id.h"
#include "engine/base/guard.h"

namespace api {
namespace {

absl::StatusOr<engine::Proposal> ProposeLogout(const Call& call, const Cookie& session,
                                               const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* revocations,
                   engine::ImageIn<projections::SessionRevocations>(context.view));
  if (!GUARD("logout.alive", IsSessionAlive(session, *revocations))) {
    return engine::Proposal();
  }
  return engine::Proposal{.records = {DraftSessionsEnd(*revocations, CanonicalUser(session.user),
                                                       session.user, context)},
                          .audit = AuditDraftOf(call, "logout", ""),
                          .handling = {.outlives_audit = true}};
}

Response LogOut(Store& store, const Sessions& sessions, Call call) {
  const Request& request = *call.request;
  if (GUARD_AGAINST("logout.same-origin", IsCrossOrigin(request))) {
    return ControlError(403, "cross-origin request rejected");
  }
  if (const std::optional<Cookie> session = sessions.Open(CookieIn(request, kSessionCookie))) {
    call.caller.actor = session->user;
    const absl::Status ended = Commit(
        store.committer(), std::bind_front(ProposeLogout, call, *session), request.deadline());
    if (!GUARD("logout.stored", ended.ok())) {
      return StateUnavailable();
    }
  }
  Response response = NoContent();
  sessions.SetCookie(request, std::string(kSessionCookie) + "=", "/", {}, response);
  return response;
}

absl::StatusOr<Decision> DecideSessionsEnd(const Call& call, const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* revocations,
                   engine::ImageIn<projections::SessionRevocations>(context.view));
  const std::string id(call.request->PathParameter("id"));
  return Decision{
      .response = NoContent(),
      .proposal = {{DraftSessionsEnd(*revocations, CanonicalUser(id), call.caller.actor, context)},
                   AuditDraftOf(call, "session.revoke", id)},
      .outlives_audit = true};
}

Prepared PrepareSessionsEnd(const Call& call) {
  // No login gives a session to an id that cannot be a key.
  const std::string user = CanonicalUser(call.request->PathParameter("id"));
  if (user.empty() || user.size() > engine::kMaxKeyBytes) {
    return NoContent();
  }
  return DecideSessionsEnd;
}

}  // namespace

void AddLogoutRoutes(const LoginParts& parts, Workers& pool) {
  parts.host.routes.Add({
      {Method::kPost, "/auth/logout", Access::kPublic,
       Blocking{&pool,
                std::bind_front(LogOut, std::ref(parts.host.store), std::cref(parts.sessions))}},
      {Method::kPost, "/api/v1/users/{id}/revoke-sessions", Access::kAdmin,
       Mutate{PrepareSessionsEnd}},
  });
}

}  // namespace api
