#include "api/control/enforcement/flag_gate.h"

#include "api/identity/bearer.h"
#include "api/identity/secrets.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// OFREP offers both headers.
std::string_view TokenForFlags(const Request& request) {
  const auto authorization = request.Header("Authorization");
  return authorization ? BearerToken(*authorization) : request.Header("X-API-Key").value_or("");
}

}  // namespace

Gate* FlagGate::GateOfSession(const Request& request) const {
  return request.Header("Authorization") || request.Header("X-API-Key")
             ? nullptr
             : admission_.GateFor(Access::kSession, request);
}

Gate::Verdict FlagGate::Admit(Access /*access*/, Call& call) {
  if (Gate* sessions = GateOfSession(*call.request)) {
    return sessions->Admit(Access::kSession, call);
  }
  const std::string_view token = TokenForFlags(*call.request);
  if (token.empty()) {
    return Denial{Unauthorized("send a token in Authorization: Bearer or in X-API-Key")};
  }
  if (token.starts_with(kServiceTokenPrefix) || !fleet_.gateways.IsTokenOf("", token)) {
    return Passed::kIfStoreConfirms;
  }
  call.caller.permissions = {Access::kFlags};
  return Passed::kYes;
}

std::optional<Response> FlagGate::LookUp(Call& call) {
  return GateOfSession(*call.request)->LookUp(call);
}

std::optional<Denial> FlagGate::Confirm(Access /*access*/, Call& call, const ProvenView& view) {
  if (Gate* sessions = GateOfSession(*call.request)) {
    return sessions->Confirm(Access::kSession, call, view);
  }
  const std::string_view token = TokenForFlags(*call.request);
  absl::StatusOr<Bearer> bearer = bearers_.OfToken(token, call.policy.good.get(), *view.ptr());
  if (!bearer.ok()) {
    return Denial{StateUnavailable()};
  }
  if (bearer->standing != Bearer::Standing::kGood && admission_.IsOperatorToken(token)) {
    *bearer = {.standing = Bearer::Standing::kGood, .kind = Bearer::Kind::kService};
  }
  if (bearer->standing == Bearer::Standing::kForeign) {
    // It may be a guess at an operator's token, which can be weak.
    return fleet_.limiter.RefuseGuess(FailureClass::kOperator, "flags", call,
                                      Unauthorized("invalid token"));
  }
  if (!GUARD("flags.good-token", bearer->standing == Bearer::Standing::kGood)) {
    return Denial{Unauthorized(bearer->why, "Bearer error=\"invalid_token\"")};
  }
  if (!GUARD("flags.role", bearer->may_evaluate_flags)) {
    return Denial{ControlError(403, "this token is for resources; use one with the role flags")};
  }
  call.caller.actor = std::move(bearer->user);
  call.caller.groups = std::move(bearer->groups);
  if (bearer->kind == Bearer::Kind::kService) {
    call.caller.permissions = {Access::kFlags};
  }
  return std::nullopt;
}

}  // namespace api
