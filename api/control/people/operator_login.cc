#include "api/common/json_fields.h"
#include "api/control/people/routes.h"
#include "api/identity/bearer.h"
#include "api/identity/secrets.h"
#include "engine/backend/key_value.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/text.h"

namespace api {
namespace {

// `response` gets the cookie if an operator has the token.
Response LogOperatorIn(const LoginParts& parts, Call call, const std::string& token_hash,
                       const char* refusal, Response response) {
  const AdminTokens tokens = parts.host.admission.tokens();
  const auto known = tokens.names_by_hash().find(token_hash);
  if (known == tokens.names_by_hash().end()) {
    std::optional<Response> blocked = RefuseBlockedLogin(parts, call);
    return blocked ? *std::move(blocked)
                   : FailLogin(parts.shared.limiter, call, 401, refusal,
                               "it stands for no token of --admin-token-file");
  }
  call.caller.actor = known->second;
  const absl::Status begun = parts.sessions.Begin(call, token_hash, response);
  return begun.ok() ? std::move(response) : LoginUnavailable(call, begun);
}

std::string TokenInLogin(const Request& request) {
  const auto body = JsonFields::OfBody(request.body(), 4096);
  return std::string(engine::Trim(body.Text("token"), " \t\r\n"));
}

// A valid token passes from a blocked address, so a neighbour cannot lock an operator out.
std::optional<Response> RefuseBlockedGuess(const LoginParts& parts, const Call& call) {
  const bool is_valid = parts.host.admission.tokens().names_by_hash().contains(
      engine::Sha256Of(TokenInLogin(*call.request)));
  return GUARD("login.valid-token", !is_valid) ? RefuseBlockedLogin(parts, call) : std::nullopt;
}

Response LogInWithToken(const LoginParts& parts, const Call& call) {
  if (GUARD_AGAINST("login.same-origin", IsCrossOrigin(*call.request))) {
    return RefuseLoginRequest(call, 403, "cross-origin request rejected",
                              "the Origin differs from the Host; a proxy must pass the Host on");
  }
  const std::string token = TokenInLogin(*call.request);
  if (token.empty()) {
    return ControlError(400, "token required");
  }
  return LogOperatorIn(parts, call, engine::Sha256Of(token), "invalid token", NoContent());
}

// The store has the token's hash only masked by the link's code, which it does not have. A reader
// of the store therefore cannot sign a session. Masking twice gives the hash back.
std::string MaskedByCode(std::string hash, std::string_view code) {
  const std::string mask = engine::Sha256Of("mask " + std::string(code));
  hash.resize(mask.size());
  std::ranges::transform(hash, mask, hash.begin(), std::bit_xor<char>());
  return hash;
}

Response MakeLoginLink(const LoginParts& parts, const Call& call) {
  const std::string_view token = BearerToken(call.request->Header("Authorization").value_or(""));
  if (token.empty()) {
    return ControlError(403, "a login link needs an operator's token");
  }
  const std::string code = RandomToken();
  const absl::Status stored = parts.host.store.engine().key_value().Put(
      "login-link/" + TokenHash(code), MaskedByCode(engine::Sha256Of(token), code),
      std::chrono::hours(1), call.request->deadline());
  return stored.ok()
             ? JsonResponse(200, CanonicalJson(JsonObject{{"path", "/auth/link?code=" + code}}))
             : StateUnavailable();
}

Response FollowLoginLink(const LoginParts& parts, const Call& call) {
  const Request& request = *call.request;
  const bool is_local = TrustedProxies::Parse("127.0.0.0/8,::1")->Trust(request.remote_address());
  if (!GUARD("login.link-local", is_local && !IsForwarded(request))) {
    return RefuseLoginRequest(call, 403, "a login link works only on the server's own machine",
                              "open it there without a proxy, or log in with the token");
  }
  const std::string_view code = request.Query("code").value_or("");
  const auto link = parts.host.store.engine().key_value().Take("login-link/" + TokenHash(code),
                                                               request.deadline());
  if (!link.ok()) {
    return LoginUnavailable(call, link.status());
  }
  return LogOperatorIn(parts, call, *link ? MaskedByCode((*link)->value, code) : "",
                       "the link is unknown, used or expired; log in with your token",
                       RedirectToConsole(parts));
}

}  // namespace

void AddOperatorLoginRoutes(const LoginParts& parts, Workers& pool) {
  using std::bind_front;
  parts.host.routes.Add({
      {Method::kPost, "/auth/token", Access::kPublic,
       Blocking{&pool, bind_front(LogInWithToken, parts), bind_front(RefuseBlockedGuess, parts)}},
      {Method::kPost, "/api/v1/login-links", Access::kAdmin,
       Blocking{&pool, bind_front(MakeLoginLink, parts)}},
      {Method::kGet, "/auth/link", Access::kPublic,
       ForBrowsers(parts, {&pool, bind_front(FollowLoginLink, parts),
                           bind_front(RefuseBlockedLogin, parts)}),
       KnownParameters{.single = {"code"}}},
  });
}

}  // namespace api
