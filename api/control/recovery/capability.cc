#include "api/control/recovery/capability.h"

#include "api/control/recovery/recoverer.h"
#include "api/control/recovery/routes.h"
#include "api/control/shared/parts.h"
#include "api/replica/store_identity.h"
#include "engine/base/status_macros.h"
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
  const auto refuse_waiver = [](const std::string& text) {
    bool reapplies = true;
    RETURN_IF_ERROR(SwitchTo(reapplies)(text));
    return reapplies ? absl::OkStatus()
                     : absl::FailedPreconditionError(
                           "--reapply-denials=false would waive the lost kills at every start; "
                           "remove the setting, and run `halo recover waive` once instead");
  };
  flags.push_back({{"reapply-denials", "", "", "BOOL", "must be true; see `halo recover waive`"},
                   refuse_waiver});
  return flags;
}

void RecoveryCapability::Install(Host& host, const SharedParts& shared) const {
  const recovery::RedoRules rules{host.kinds, shared.provisioning};
  auto& recoverer = host.Keep<recovery::Recoverer>(host.store, rules);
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
