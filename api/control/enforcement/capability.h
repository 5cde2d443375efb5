// The routes through which applications and proxies obey Halo: OpenFeature's remote evaluation, and
// forward authentication (docs/control-plane/kills.md).

#pragma once

#include <optional>

#include "api/dispatch/host.h"
#include "api/identity/ed25519.h"

namespace api {

inline constexpr std::string_view kProxyCheckPath = "/api/v1/gateway/check";

class BudgetService;
struct Fleet;

void InstallEnforcement(Host& host, const Fleet& fleet, BudgetService& budgets,
                        const std::optional<Ed25519Key>& workload_key);

// Returns the family of `/ofrep/`, which pages of every origin may call with a token.
Family FlagFamily();

}  // namespace api
