// Reaches the parts of a Store that programs do not see. The store and the engine's tests use it.

#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "engine/store/core.h"

namespace engine::inline libhalo {

using OpenBackend = std::function<absl::StatusOr<std::shared_ptr<Engine>>(const Catalogue&)>;

struct StoreInternals {
  // Works as Store::Open, on the backend that `open` returns. That must use `options.clock` too.
  static absl::StatusOr<std::unique_ptr<Store>> Open(const OpenBackend& open,
                                                     std::vector<Stream> streams,
                                                     StoreOptions options = {});
  // If it is set, it may change the options of every store that is opened.
  static inline void (*adjust_options)(const std::vector<Stream>&, StoreOptions&) = nullptr;

  static StoreCore& CoreOf(const Store& store) { return *store.core_; }
  // Returns a store that does not keep the core alive.
  static Store Borrow(StoreCore& core) {
    return Store(std::shared_ptr<StoreCore>(std::shared_ptr<StoreCore>(), &core));
  }
};

inline Runtime& RuntimeOf(const Store& store) {
  return StoreInternals::CoreOf(store).runtime();
}

}  // namespace engine::inline libhalo
