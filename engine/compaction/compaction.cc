#include "engine/compaction/compaction.h"

#include "engine/base/logging.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

// For one call of the store; it is in no hurry.
constexpr Duration kPatience = std::chrono::seconds(30);

}  // namespace

Compaction::Compaction(Engine& engine, TrustedClock& clock, const CompactionOptions& options,
                       Roster& roster, std::function<bool()> is_own_store)
    : journal_(engine.journal()),
      clock_(clock),
      roster_(roster),
      options_(options),
      is_own_store_(std::move(is_own_store)),
      retentions_(engine.key_value(), options.retentions, options.named, options.person_keys),
      elector_(engine.leases(),
               {.lease = options.lease,
                .ttl = options.lease_ttl,
                .skew = options.expects_same_clock ? &clock_skew_ : nullptr,
                .on_term = std::bind_front(&Roster::AddTerm, &roster),
                .may_lead = is_own_store_},
               [this](Term& term) { Lead(term); }) {
  if (!options.named.empty() || !options.person_keys.empty()) {
    recorder_.emplace("retentions", std::chrono::seconds(1),
                      [this] { RecordRetentions().IgnoreError(); });
  }
}

absl::Status Compaction::RecordRetentions() {
  const auto heard = roster_.heard();
  return is_own_store_() ? retentions_.Save(heard == nullptr ? Life() : heard->pulse.life)
                         : absl::UnavailableError("the store is not this process's own");
}

void Compaction::Lead(Term& term) {
  do {
    RunOnce(term);
  } while (!term.WaitUntilEnded(Deadline::After(options_.interval)));
}

void Compaction::RunOnce(Term& term) {
  ++runs_;
  const absl::StatusOr<Timestamp> now = clock_.Now();
  if (absl::IsOutOfRange(now.status())) {
    return;  // The clock has logged the pause.
  }
  const absl::Status status = now.ok() ? Compact(term, *now) : now.status();
  if (!status.ok() && !absl::IsCancelled(status)) {
    ++failed_;
    Log(Severity::kWarning, "compaction was interrupted and will resume later",
        {{"why", status.ToString()}});
  }
}

absl::Status Compaction::Compact(Term& term, Timestamp now) {
  RETURN_IF_ERROR(RecordRetentions());
  ASSIGN_OR_RETURN(const Retentions in_force, retentions_.InForce());
  Retentions elapsed = in_force;
  std::erase_if(elapsed, [&](const auto& one) { return now < options_.imported_at + one.second; });
  const auto goes_on = [&term] { return term.valid(); };
  ASSIGN_OR_RETURN(const CompactionReport report,
                   Compactor(journal_, {.retentions = elapsed}).RunAsOf(now, goes_on, kPatience));
  removed_ += report.removed;
  if (report.steps > 0) {
    Log(Severity::kInfo, "compacted",
        {{"rows_passed", report.passed}, {"rows_removed", report.removed}});
  }
  return options_.after_run && term.valid() ? options_.after_run(now, in_force) : absl::OkStatus();
}

}  // namespace engine::inline libhalo
