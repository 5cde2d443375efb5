// Serves the store's id and the state for `halo recover save`, and loads such a state for
// `--recover-from` (docs/internals/store-id.md).

#pragma once

#include "api/dispatch/host.h"

namespace api {

class SavedStateCapability {
 public:
  std::vector<Flag> Flags();
  // Returns the state of `--recover-from` once, so that its memory is free after the recovery.
  std::vector<engine::ViewPtr> TakeStates() { return std::exchange(*states_, {}); }

 private:
  // All copies of the settings share it.
  std::shared_ptr<std::vector<engine::ViewPtr>> states_ =
      std::make_shared<std::vector<engine::ViewPtr>>();
};

void InstallStoreRoutes(Host& host);

}  // namespace api
