// RetentionSweep removes ended devices, silent hosts, decided requests and old audit entries.
//
// Every removal is judged under the journal's lock, so two sweeps at once do no harm.

#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <span>

#include "api/common/samples.h"
#include "api/replica/store.h"
#include "api/server/maintenance/retention_options.h"
#include "projections/audit_cut.h"

namespace api {

// One thread runs it; any may read its metrics. `store` must outlive it.
class RetentionSweep {
 public:
  using GoOn = std::function<bool()>;
  // One transaction has at most so many tombstones, and one step of a cut so many rows.
  static constexpr int kRowsAtOnce = 1000;

  RetentionSweep(Store& store, RetentionOptions options)
      : store_(store), options_(std::move(options)) {}

  // Sweeps once, by the trusted clock, and asks `go_on` between transactions. It removes the rows
  // of the audit's last cut and then records the next cut, so each takes two sweeps. Blocks.
  //
  // Fails with kOutOfRange while it waits for the clock, with kDataLoss for damage, and as the
  // store does. What was done until then stays.
  absl::Status Run(const GoOn& go_on);

  // Clears what the last sweep waited for, because another replica sweeps now.
  void StepDown() { held_ = Hold::kNone; }
  void AddMetrics(Samples& samples) const;

 private:
  enum Kind : std::size_t { kDevices, kFleetReports, kRequests, kAuditEntries, kKinds };
  enum class Hold { kNone, kSink, kSignature, kClock };
  struct Candidate;
  struct Plan;

  absl::Status Sweep(const GoOn& go_on);
  // Fails if the store's history has changed during this sweep.
  absl::Status CheckMayRemove();
  absl::Status RemoveRecords(engine::Timestamp now, const GoOn& go_on);
  // Commits one transaction, and returns how many of `candidates` it has dealt with.
  absl::StatusOr<std::size_t> RemoveSome(const Plan& plan, std::span<const Candidate> candidates);

  // These are in retention_cut.cc.
  absl::Status CutAudit(engine::Timestamp now, const GoOn& go_on);
  absl::Status RemoveCutRows(const projections::AuditCut& cut, engine::Floor floor,
                             engine::Timestamp now, const GoOn& go_on);
  // Returns the longest prefix up to entry `most` that may go. Its cutoff is its latest time.
  absl::StatusOr<projections::AuditCut> PlanCut(const engine::View& audit, std::uint64_t most,
                                                engine::Timestamp cutoff, const GoOn& go_on);
  absl::Status RecordCut(const projections::AuditCut& planned, engine::Timestamp now);

  Store& store_;
  const RetentionOptions options_;
  std::uint64_t history_changes_ = 0;  // The count when the sweep began.
  std::array<std::atomic<std::uint64_t>, kKinds> removed_ = {};
  std::atomic<std::uint64_t> errors_ = 0;
  std::atomic<std::int64_t> last_success_seconds_ = 0;
  std::atomic<Hold> held_ = Hold::kNone;
};

}  // namespace api
