#include "api/admin/kinds/capability.h"

#include "api/admin/kinds/peers.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "projections/kinds.h"

namespace api {

absl::Status InstallKinds(Host& host) {
  KindCatalog& catalog = host.kinds;
  host.routes.SetKinds(&catalog);
  auto& survey = host.Keep<KindSurvey>(host.store, catalog);
  survey.Run();
  const engine::ViewPtr view = host.store.main().Last();
  const absl::Status loaded = catalog.Load(*view).status();
  const auto* stored = engine::ImageIn<projections::StoredKinds>(*view).value_or(nullptr);
  const auto& of_file = catalog.of_file().registry.entities();
  // Damage must not stop the start, and neither must kinds on a replica that is meant to have none.
  if (!GUARD("kinds.start", loaded.ok() || stored == nullptr || of_file.empty())) {
    return absl::FailedPreconditionError(engine::MessageOf(loaded));
  }
  for (const projections::EntityDescriptor& kind : of_file) {
    if (stored != nullptr && stored->Find(kind.kind) != nullptr) {
      engine::Log(engine::Severity::kWarning,
                  "the journal has this kind, so its definition in the configuration is ignored",
                  {{"kind", kind.kind}});
    }
  }
  host.Keep<Ticker>("kind-survey", std::chrono::milliseconds(500), [&survey] { survey.Run(); });
  AddKindDefinitionRoutes(host);
  host.metrics.emplace_back([&catalog](Samples& samples) {
    samples.Gauge("halo_kinds_differing", "Kinds in which the live replicas' files differ.",
                  catalog.peers()->differing.size());
  });
  return absl::OkStatus();
}

}  // namespace api
