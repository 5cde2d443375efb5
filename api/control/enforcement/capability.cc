#include "api/control/enforcement/capability.h"

#include "api/control/enforcement/flag_gate.h"
#include "api/control/enforcement/routes.h"
#include "api/http/problem.h"

namespace api {

void InstallEnforcement(Host& host, const Fleet& fleet, BudgetService& budgets,
                        const std::optional<Ed25519Key>& workload_key) {
  auto& bearers = host.Keep<Bearers>(fleet.provisioning, workload_key);
  host.admission.AddGate(host.Keep<FlagGate>(host.admission, fleet, bearers));
  AddFlagRoutes(host, fleet.provisioning);
  AddProxyCheckRoute(host, fleet, budgets, bearers);
}

Family FlagFamily() {
  Family family = ControlFamily();
  family.prefix = "/ofrep/";
  // Browsers show no answer to a request with cookies if the origin is `*`.
  family.common_headers +=
      "Access-Control-Allow-Origin: *\r\n"
      "Access-Control-Expose-Headers: ETag, Retry-After\r\n";
  return family;
}

}  // namespace api
