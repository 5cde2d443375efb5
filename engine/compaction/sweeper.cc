#include "engine/compaction/sweeper.h"

#include <string>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {
namespace {

constexpr int kBatch = 1000;
constexpr Duration kBatchTime = std::chrono::seconds(5);

// Returns whether there may be more to remove.
bool RemoveBatch(const char* failure, const absl::StatusOr<int>& removed) {
  if (!removed.ok()) {
    Log(Severity::kWarning, failure, {{"why", MessageOf(removed.status())}});
  }
  return removed.value_or(0) == kBatch;
}

}  // namespace

void SweepExpired(KeyValue& key_value, Journal& journal, TrustedClock& clock,
                  const std::atomic<bool>* is_stopping) {
  // The store judges by its own clock, so that is checked before each batch.
  const auto may_remove = [&] {
    return (is_stopping == nullptr || !*is_stopping) && GUARD("sweeper.clock", clock.Now().ok());
  };
  for (bool has_rows = true, has_answers = true, has_marks = true;
       has_rows || has_answers || has_marks;) {
    has_rows = has_rows && may_remove() &&
               RemoveBatch("expired key-value rows could not be removed",
                           key_value.Sweep(kBatch, Deadline::After(kBatchTime)));
    has_answers =
        has_answers && may_remove() &&
        RemoveBatch("expired idempotency keys could not be pruned",
                    journal.PruneAnswers(kAnswerLifetime, kBatch, Deadline::After(kBatchTime)));
    has_marks = has_marks && may_remove() &&
                RemoveBatch("the marks of placed writes could not be removed",
                            journal.SweepPlacements(kBatch, Deadline::After(kBatchTime)));
  }
}

}  // namespace engine::inline libhalo
