// Settling: brings the conditions of stored resources in line with the configuration.
//
// Conditions are records: they are written when a resource changes or an adapter reports. So when
// `required_adapters` or `conditions` of a kind are others than before, its resources have
// conditions of before. A server that sees the change looks at all such resources once, beside its
// other work, and has written what differs; what is finalizing and waits for nobody any more goes.
// A row of the store's key-value side says what a kind was settled for last, so that nothing is
// looked at where nothing has changed. A kind of the file counts as settled only once the files of
// all live replicas are known to agree, because until then one of them may judge by other rules.

#pragma once

#include <atomic>
#include <map>
#include <string>

#include "api/dispatch/kind_catalog.h"
#include "api/replica/store.h"
#include "api/resources/reconciliations.h"
#include "engine/base/ticker.h"

namespace api {

inline std::string SettledKey(const std::string& kind) {
  return "conditions/" + kind;
}
// An import leaves this in the row, and the first server takes the conditions as they are.
inline constexpr char kSettledByImport[] = "imported";

// Thread-safe. Works on a thread of its own, which tries again what the store refuses.
class Settling {
 public:
  // All arguments must outlive the object. `on_tick` runs on its thread, before each try.
  Settling(Store& store, KindCatalog& catalog, Reconciliations& reconciliations,
           engine::Duration retry_interval = std::chrono::seconds(1),
           std::function<void()> on_tick = {});
  // Leaves off; waits for what is on its way.
  ~Settling();

  bool done() const { return done_; }
  // Resources whose conditions it had written.
  std::uint64_t settled() const { return settled_; }

 private:
  void Tick();
  absl::Status Settle(const projections::EntityDescriptor& descriptor, const KindsPtr& kinds,
                      const engine::ViewPtr& view, const PeerKinds& peers);
  // Returns the store's present state. Fails with kAborted unless it has these kinds, and
  // `history` is still the number of changed histories.
  absl::StatusOr<engine::ViewPtr> CatchUp(const Kinds& kinds, std::uint64_t history);
  absl::Status SettleAll(const projections::EntityDescriptor& descriptor, const KindsPtr& kinds,
                         const engine::ViewPtr& view, bool skips_finalizing);

  Store& store_;
  KindCatalog& catalog_;
  Reconciliations& reconciliations_;
  std::map<std::string, std::string> fingerprints_;  // That are settled. Of the thread only.
  std::map<std::string, std::int64_t> other_rules_until_micros_;  // As last seen in PeerKinds.
  std::uint64_t epoch_ = 0;
  std::atomic<bool> stopping_ = false;
  std::atomic<bool> done_ = false;
  std::atomic<std::uint64_t> settled_ = 0;
  Ticker ticker_;  // Last: its destruction waits for the thread.
};

}  // namespace api
