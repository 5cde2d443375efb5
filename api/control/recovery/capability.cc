#include "api/control/recovery/capability.h"

#include "api/control/recovery/recoverer.h"
#include "api/control/recovery/routes.h"
#include "api/control/shared/parts.h"
#include "api/dispatch/store_identity.h"
#include "projections/all.h"

namespace api {

KeepingOptions RecoveryCapability::Keeping() const {
  KeepingOptions options = keeping;
  options.main = projections::MainProjections;
  options.audit = projections::AuditProjections;
  options.withheld = recovery::DenialStreams();
  return options;
}

std::vector<Flag> RecoveryCapability::Flags() {
  std::vector<Flag> flags = StoreIdentityFlags(keeping);
  flags.push_back({{"reapply-denials", "", "", "BOOL",
                    "false: record that the kills and revocations lost so far stay lost (true)"},
                   SwitchTo(reapplies_denials)});
  return flags;
}

void RecoveryCapability::Install(Host& host, const SharedParts& shared) const {
  const recovery::RedoRules rules{host.kinds, shared.provisioning};
  auto& recoverer = host.Keep<recovery::Recoverer>(host.store, rules, reapplies_denials);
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
