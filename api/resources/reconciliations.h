// Reconciliations: what `/metrics` says of resources that are not reconciled.

#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <absl/base/thread_annotations.h>

#include "api/common/samples.h"
#include "engine/base/clock.h"
#include "engine/base/mutex.h"
#include "engine/state/view.h"
#include "projections/resources/rules.h"

namespace api {

// Thread-safe; never blocks for long.
class Reconciliations {
 public:
  // Of a mutation that this process committed.
  void CountStarts(const std::vector<projections::ReconciliationStart>& starts);
  // Drops the counts of the kinds that the registry lacks.
  void KeepOnly(const projections::Registry& registry);
  // Logs and counts the condition rules that had no result.
  void NoteFailedRules(std::string_view id, const projections::Judgement& judgement);

  // hyperfleet_api_reconciliation_started_total, and of `view` the gauges
  // hyperfleet_api_resource_pending_reconciliation, ..._stuck and ..._stuck_duration_seconds; those
  // are left out where they are zero.
  void AddSamples(const engine::View& view, engine::Duration stuck_threshold,
                  Samples& samples) const;

 private:
  std::atomic<std::uint64_t> failed_rules_ = 0;
  mutable engine::Mutex mutex_;
  std::map<std::pair<std::string, bool>, std::uint64_t> started_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api
