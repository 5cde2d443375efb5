#include "api/control/shared/portal_flags.h"

#include "engine/base/status_message.h"

namespace api {

std::vector<Flag> PortalCapability::Flags() {
  const auto load = [this](const std::string& path) {
    absl::StatusOr<Portal> loaded = LoadPortal(path);
    if (!loaded.ok()) {
      return absl::FailedPreconditionError("--portal-config: " +
                                           engine::MessageOf(loaded.status()));
    }
    portal = *std::move(loaded);
    return absl::OkStatus();
  };
  return {{{"portal-config", "", "halo.portal_config", "FILE",
            "the public URL, the release registry and the downloads of halod (JSON)"},
           load}};
}

}  // namespace api
