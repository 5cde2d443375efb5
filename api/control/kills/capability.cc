#include "api/control/kills/capability.h"

#include "api/control/kills/kill.h"
#include "api/control/kills/signed_routes.h"

namespace api {

std::vector<Flag> KillsCapability::Flags() {
  return {{{"killswitch-key-file", "", "halo.killswitch_key_file", "FILE",
            "the Ed25519 or P-256 key that signs the kill list (PEM)"},
           KeyFileTo(kill_key)}};
}

void InstallKills(Host& host, const SharedParts& shared) {
  AddSignedKillRoutes(host, shared);
  const auto setup = ControlSetup::Of(shared);
  using std::bind_front;
  host.routes.Add({
      {Method::kPost, "/api/v1/experiments/{name}/kill", Access::kOperate,
       Mutate{bind_front(PrepareKill, setup, kExperiment, true)}},
      {Method::kPost, "/api/v1/experiments/{name}/unkill", Access::kOperate,
       Mutate{bind_front(PrepareKill, setup, kExperiment, false)}},
      {Method::kPost, "/api/v1/toggles/{name}/kill", Access::kOperate,
       Mutate{bind_front(PrepareKill, setup, kToggle, true)}},
      {Method::kPost, "/api/v1/toggles/{name}/unkill", Access::kOperate,
       Mutate{bind_front(PrepareKill, setup, kToggle, false)}},
      {Method::kGet, "/api/v1/killswitch", Access::kRead, ProvenRead{ShowKillList}},
  });
}

}  // namespace api
