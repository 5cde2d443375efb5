#include "engine/runtime/sweeper.h"

#include <string>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace engine {
namespace {

constexpr int kBatch = 1000;
// What more there is, is left to the next sweep: a stop must not wait for a million rows.
constexpr int kMaxBatches = 100;
constexpr Duration kBatchTime = std::chrono::seconds(5);

// The store judges by its own clock, so that is checked before each batch.
void RemoveInBatches(TrustedClock& clock, const char* failure,
                     const std::function<absl::StatusOr<int>(Deadline)>& remove) {
  for (int batch = 0; batch < kMaxBatches && GUARD("sweeper.clock", clock.Now().ok()); ++batch) {
    const absl::StatusOr<int> removed = remove(Deadline::After(kBatchTime));
    if (!removed.ok()) {
      Log(Severity::kWarning, failure, {{"why", MessageOf(removed.status())}});
    }
    if (removed.value_or(0) < kBatch) {
      return;
    }
  }
}

}  // namespace

void SweepExpired(KeyValue& key_value, Journal& journal, TrustedClock& clock) {
  RemoveInBatches(clock, "expired key-value rows could not be removed",
                  [&](Deadline deadline) { return key_value.Sweep(kBatch, deadline); });
  RemoveInBatches(clock, "expired idempotency keys could not be pruned", [&](Deadline deadline) {
    return journal.PruneAnswers(kAnswerLifetime, kBatch, deadline);
  });
}

}  // namespace engine
