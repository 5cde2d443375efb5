#include "api/control/people/sessions.h"

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/control/people/page.h"
#include "api/control/shared/roles.h"
#include "api/dispatch/commit.h"
#include "api/http/path_prefix.h"
#include "api/http_client/transfer.h"
#include "api/identity/secrets.h"
#include "api/identity/user_id.h"
#include "engine/backend/key_value.h"
#include "engine/base/guard.h"
#include "engine/base/reason.h"

namespace api {
namespace {

// Browsers drop cookies of more than 4,096 bytes.
constexpr std::size_t kMaxSealedSession = 3500;
constexpr char kStoredGroups[] = "session-groups/";

std::string OperatorMark(const std::string& key, const std::string& token_hash) {
  return CookieMac(key, "operator " + token_hash).substr(0, 22);
}

}  // namespace

std::vector<std::string> RolesOfSession(const Cookie& session) {
  if (session.operator_mark.empty()) {
    return {};
  }
  return {"admin"};
}

bool IsSessionAlive(const Cookie& session, const projections::SessionRevocations& revocations) {
  const projections::SessionEpoch epoch = revocations.Of(CanonicalUser(session.user));
  // The time decides where the generation cannot: Halos makes cookies without one, and imports and
  // older releases write counts, which may repeat.
  return GUARD("session.generation",
               !session.generation || std::cmp_equal(*session.generation, epoch.generation)) &&
         GUARD("session.epoch", epoch.generation == 0 || session.issued_nanos > epoch.nanos);
}

std::string Sessions::Key() const {
  if (!portal_.session_key.empty()) {
    return portal_.session_key;
  }
  const AdminTokens tokens = admission_.tokens();
  std::string hashes;
  for (const auto& [hash, name] : tokens.names_by_hash()) {
    hashes += hash;
  }
  return hashes.empty() ? "" : CookieMac("halo sessions", hashes);
}

// Each token has a key of its own, so that an edit of the token file logs no other operator out.
std::string Sessions::OperatorKey(const std::string& token_hash) const {
  return portal_.session_key.empty() ? "halo operator " + token_hash : portal_.session_key;
}

// Returns no key if the session's operator has lost the token, and nothing opens without a key.
std::string Sessions::KeyOf(const Cookie& session) const {
  if (session.operator_mark.empty()) {
    return Key();
  }
  const AdminTokens tokens = admission_.tokens();
  for (const auto& [hash, name] : tokens.names_by_hash()) {
    if (std::string key = OperatorKey(hash); session.operator_mark == OperatorMark(key, hash)) {
      return key;
    }
  }
  return "";
}

std::optional<Cookie> Sessions::OpenWithAnyKey(std::string_view value,
                                               engine::Timestamp now) const {
  std::optional<Cookie> session = OpenCookie(value, Key(), now);
  if (session && GUARD("session.operator", session->operator_mark.empty())) {
    // Anybody can get the cookie of a login that has only begun. It names no user.
    return GUARD("session.has-user", !session->user.empty()) ? session : std::nullopt;
  }
  const AdminTokens tokens = admission_.tokens();
  for (const auto& [hash, name] : tokens.names_by_hash()) {
    const std::string key = OperatorKey(hash);
    session = OpenCookie(value, key, now);
    if (session && session->user == name && session->operator_mark == OperatorMark(key, hash)) {
      return session;
    }
  }
  return std::nullopt;
}

std::optional<Cookie> Sessions::Open(std::string_view value) const {
  const engine::Timestamp now = engine::SystemClock().Now();
  std::optional<Cookie> session = OpenWithAnyKey(value, now);
  const bool is_idle = session && CanIdle(*session) && EndOf(*session) < now.micros / 1'000'000;
  return is_idle ? std::nullopt : std::move(session);
}

bool Sessions::CanIdle(const Cookie& session) const {
  return session.last_seen_seconds != 0 && limits_.idle_timeout.count() != 0;
}

std::int64_t Sessions::EndOf(const Cookie& session) const {
  return CanIdle(session) ? std::min(session.expires_seconds,
                                     session.last_seen_seconds + limits_.idle_timeout.count())
                          : session.expires_seconds;
}

// Most answers need no new cookie, at the price that a session can end a tenth of the limit early.
std::string Sessions::Renew(const Request& request, const Cookie& session) const {
  const std::int64_t now = engine::SystemClock().Now().micros / 1'000'000;
  if (!CanIdle(session) || now - session.last_seen_seconds < limits_.idle_timeout.count() / 10) {
    return "";
  }
  Cookie renewed = session;
  renewed.last_seen_seconds = now;
  return CookieHeader(request, kSessionCookie + ("=" + SealCookie(renewed, KeyOf(session))), "/",
                      std::chrono::seconds(session.expires_seconds - now));
}

std::string Sessions::WithoutIdleLimit(Cookie session) const {
  session.last_seen_seconds = 0;
  return SealCookie(session, KeyOf(session));
}

absl::StatusOr<bool> Sessions::Holds(const Cookie& session, const engine::View& view,
                                     std::vector<std::string>* groups) const {
  ASSIGN_OR_RETURN(const auto* revocations, engine::ImageIn<projections::SessionRevocations>(view));
  if (!IsSessionAlive(session, *revocations)) {
    return false;
  }
  // Operators must get in when the directory is wrong.
  return session.operator_mark.empty() ? provisioning_.Admits(view, session.user, groups) : true;
}

absl::Status Sessions::LoadGroups(Cookie& session, engine::Deadline deadline) const {
  if (session.groups_key.empty()) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const auto row,
                   store_.engine().key_value().Get(kStoredGroups + session.groups_key, deadline));
  if (!row) {
    return absl::NotFoundError("the session's groups are gone");
  }
  session.groups = NamesAt(ParseJson(row->value).value.value_or(nullptr), "");
  return absl::OkStatus();
}

// The journal's lock orders the login with all revocations, and gives it the store's clock.
absl::Status Sessions::Stamp(Call& call, Cookie& session) const {
  const std::string user = CanonicalUser(session.user);
  const auto propose =
      [&](const engine::DecideContext& context) -> absl::StatusOr<engine::Proposal> {
    using projections::SessionRevocations;
    if (session.operator_mark.empty()) {
      ASSIGN_OR_RETURN(const bool is_admitted,
                       provisioning_.Admits(context, user, &call.caller.groups));
      if (!is_admitted) {
        return absl::PermissionDeniedError(kNotProvisioned);
      }
    }
    GrantToPerson(RolesOfSession(session), Access::kSession, call);
    ASSIGN_OR_RETURN(const auto* revocations, engine::ImageIn<SessionRevocations>(context.view));
    context.footprint.Read(projections::FactOf(SessionRevocations::kStream, user));
    const projections::SessionEpoch epoch = revocations->Of(user);
    session.generation = epoch.generation;
    session.issued_nanos = epoch.LoginTime(context.clock);
    session.last_seen_seconds = context.clock.micros / 1'000'000;
    session.expires_seconds = session.last_seen_seconds + limits_.ttl.count();
    return engine::Proposal{
        .records = {},
        .audit = AuditDraftOf(call, "login", "",
                              {{"admin", call.caller.is_admin ? "true" : "false"},
                               {"roles", JoinTexts(RoleNames(call.caller))}}),
        .handling = {.audits_alone = true}};
  };
  const absl::Status status = Commit(store_.committer(), propose, call.request->deadline());
  // A broken audit must not lock out those who have to kill or revoke something.
  const bool only_audit_failed =
      session.generation && engine::ReasonOf(status) == engine::Reason::kAuditUnavailable;
  return only_audit_failed ? absl::OkStatus() : status;
}

absl::Status Sessions::Begin(Call call, const std::string& token_hash, Response& response) const {
  const std::string key = token_hash.empty() ? Key() : OperatorKey(token_hash);
  Cookie session{.user = call.caller.actor, .groups = call.caller.groups};
  if (!token_hash.empty()) {
    session.operator_mark = OperatorMark(key, token_hash);
  }
  RETURN_IF_ERROR(Stamp(call, session));
  if (SealCookie(session, key).size() > kMaxSealedSession) {
    session.groups_key = RandomToken(24);
    RETURN_IF_ERROR(
        store_.engine().key_value().Put(kStoredGroups + session.groups_key,
                                        CanonicalJson(JsonTexts(std::exchange(session.groups, {}))),
                                        limits_.ttl, call.request->deadline()));
  }
  SetCookie(*call.request, kSessionCookie + ("=" + SealCookie(session, key)), "/", limits_.ttl,
            response);
  return absl::OkStatus();
}

void Sessions::SetCookie(const Request& request, const std::string& name_and_value,
                         const char* path, std::chrono::seconds lifetime,
                         Response& response) const {
  response.With("Set-Cookie", CookieHeader(request, name_and_value, path, lifetime));
}

std::string Sessions::CookieHeader(const Request& request, const std::string& name_and_value,
                                   const char* path, std::chrono::seconds lifetime) const {
  const std::string_view site =
      portal_.base_url.empty() ? request.Header("Origin").value_or("") : portal_.base_url;
  // An operator may use the console at another address, such as a forwarded port, and at its root.
  const auto origin = IsMutation(request) ? request.Header("Origin") : std::nullopt;
  const bool is_elsewhere =
      origin && OriginText(std::string(*origin)) != OriginText(portal_.base_url);
  const std::string base = is_elsewhere ? "" : PathPrefixOf(portal_.base_url);
  const std::string scope = !base.empty() && std::string_view(path) == "/" ? base : base + path;
  return absl::StrFormat("%s; Path=%s; Max-Age=%d; HttpOnly;%s SameSite=Lax", name_and_value, scope,
                         lifetime.count(), site.starts_with("https:") ? " Secure;" : "");
}

}  // namespace api
