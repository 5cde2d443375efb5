#include "api/control/budgets/capability.h"

#include "api/control/budgets/service.h"
#include "api/dispatch/listing.h"
#include "engine/base/guard.h"
#include "engine/base/ticker.h"
#include "engine/compaction/trusted_clock.h"

namespace api {
namespace {

// Prunes once a minute, and as soon as a pause of removal has ended.
void PruneBudgetsIfDue(BudgetService& service, policy::Watcher* watcher,
                       engine::TrustedClock& clock, engine::Deadline& due) {
  if (!due.HasPassed()) {
    return;
  }
  const absl::Status trusted = clock.Now().status();
  if (GUARD("budgets.prune-clock", trusted.ok())) {
    service.Prune(watcher == nullptr ? nullptr : watcher->Get().good);
  }
  if (!absl::IsOutOfRange(trusted)) {
    due = engine::Deadline::After(std::chrono::minutes(1));
  }
}

}  // namespace

BudgetService& InstallBudgets(Host& host, GatewayGate& gateways, policy::Watcher* watcher) {
  constexpr char kCheck[] = "/api/v1/gateway/budget/check";
  auto& service = host.Keep<BudgetService>(host, gateways);
  // Each route has its own pool, so that checks never wait behind batches or lists.
  const auto pooled = [&](BudgetService::Handler handler, int at_once, std::size_t waiting) {
    return Blocking{&host.Keep<Workers>(at_once, waiting),
                    std::bind_front(&BudgetService::Serve, &service, handler)};
  };
  host.routes.Add(
      {{Method::kGet, "/api/v1/budgets", Access::kRead, pooled(&BudgetService::List, 1, 64),
        Listing::Parameters({"budget", "key", "use"})},
       {Method::kPost, "/api/v1/budgets/{name}/correct", Access::kAdmin,
        pooled(&BudgetService::Correct, 1, 64)}});
  if (!gateways.Opens("budget")) {
    const Immediate off{[](const Call&) { return ControlError(404, "budgets not configured"); }};
    host.routes.Add({{Method::kPost, kCheck, Access::kPublic, off},
                     {Method::kPost, kBudgetUsagePath, Access::kPublic, off}});
    return service;
  }
  host.routes.Add({
      {Method::kPost, kCheck, Access::kGateway, pooled(&BudgetService::Check, 4, 4096)},
      {Method::kPost, kBudgetUsagePath, Access::kGateway, pooled(&BudgetService::Usage, 2, 512)},
  });
  host.Keep<Ticker>("budget-pruner", std::chrono::seconds(1),
                    std::bind_front(PruneBudgetsIfDue, std::ref(service), watcher,
                                    std::ref(host.store.clock()), engine::Deadline::After({})));
  return service;
}

}  // namespace api
