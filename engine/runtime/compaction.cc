#include "engine/runtime/compaction.h"

#include "engine/base/logging.h"

namespace engine::inline libhalo {
namespace {

// For one call of the store; it is in no hurry.
constexpr Duration kPatience = std::chrono::seconds(30);

}  // namespace

Compaction::Compaction(Engine& engine, TrustedClock& clock, const CompactionOptions& options,
                       Elector::OnTerm on_term, std::function<bool()> may_lead)
    : clock_(clock),
      interval_(options.interval),
      after_run_(options.after_run),
      compactor_(engine.journal(), {.retentions = options.retentions}),
      elector_(engine.leases(),
               {.lease = options.lease,
                .ttl = options.lease_ttl,
                .skew = &clock_skew_,
                .on_term = std::move(on_term),
                .may_lead = std::move(may_lead)},
               [this](Term& term) { Lead(term); }) {}

void Compaction::Lead(Term& term) {
  do {
    RunOnce(term);
  } while (!term.WaitUntilEnded(Deadline::After(interval_)));
}

void Compaction::RunOnce(Term& term) {
  ++runs_;
  const absl::StatusOr<Timestamp> now = clock_.Now();
  if (absl::IsOutOfRange(now.status())) {
    return;  // The clock has logged the pause.
  }
  const absl::StatusOr<CompactionReport> report =
      now.ok() ? compactor_.RunAsOf(
                     *now, [&term] { return term.valid(); }, kPatience)
               : now.status();
  const absl::Status status =
      report.ok() && after_run_ && term.valid() ? after_run_(*now) : report.status();
  if (!status.ok() && !absl::IsCancelled(status)) {
    ++failed_;
    Log(Severity::kWarning, "compaction was interrupted and will resume later",
        {{"why", status.ToString()}});
  }
  if (!report.ok()) {
    return;
  }
  removed_ += report->removed;
  if (report->steps > 0) {
    Log(Severity::kInfo, "compacted",
        {{"rows_passed", report->passed}, {"rows_removed", report->removed}});
  }
}

}  // namespace engine::inline libhalo
