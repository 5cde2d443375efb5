// The handlers that need the workload key.

#pragma once

#include "api/control/tokens/service.h"

namespace api {

inline constexpr char kEgressPath[] = "/api/v1/agents/egress";

// Parks a CI exchange that needs new keys, as Blocking::park does.
bool AwaitIssuerKeys(TokenService& service, const Call& call, std::function<void()> resume);

// These block. REQUIRES: the call has a policy, and the form has no refusal.
Response ExchangeCiToken(TokenService& service, const Call& call, const ExchangeForm& form);
Response Delegate(const TokenService& service, const Call& call, const ExchangeForm& form);

void AddEgressRoute(Host& host, TokenService& service);

}  // namespace api
