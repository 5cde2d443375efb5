#include "api/control/recovery/capability.h"

#include "api/control/recovery/recoverer.h"
#include "api/control/recovery/routes.h"
#include "api/control/shared/parts.h"
#include "projections/all.h"

namespace api {

KeepingOptions RecoveryCapability::Keeping() {
  return {projections::MainProjections, projections::AuditProjections, recovery::DenialStreams()};
}

std::vector<Flag> RecoveryCapability::Flags() {
  return {{{"reapply-denials", "", "", "BOOL",
            "false: record that the kills and revocations lost so far stay lost (true)"},
           SwitchTo(reapplies_denials)}};
}

void RecoveryCapability::Install(Host& host, const SharedParts& shared,
                                 const SpecSchemas& schemas) const {
  const recovery::RedoRules rules{host.registry, schemas, shared.provisioning};
  auto& recoverer = host.Keep<recovery::Recoverer>(host.store, rules,
                                                   recovery::RecovererOptions{reapplies_denials});
  recovery::AddRecoveryRoutes(host, rules);
  host.metrics.emplace_back([&store = host.store, &recoverer](Samples& samples) {
    const engine::ViewPtr view = store.main().Last();
    const auto& recorded = recovery::KeptImage<projections::Recovery>(*view);
    samples.Gauge("halo_recovering", "1 while this replica may lack lost denials.",
                  view->is_recovering);
    samples.Gauge("halo_recovery_open_losses", "Losses of history that no person has closed.",
                  std::max<std::size_t>(recorded.CountOpenLosses(), recorded.IsOpen() ? 1 : 0));
    samples.Gauge("halo_recovery_lost_writes", "Lost writes that wait for a person's decision.",
                  recorded.writes().size());
    samples.Counter("halo_recovery_denials_total",
                    "Lost denials that this process has committed again.", recoverer.reapplied());
  });
  recoverer.WaitForFirstAttempt(engine::Deadline::After(std::chrono::seconds(5)));
}

}  // namespace api
