// Recoverer: takes the states that the store has kept, commits their denials again, lists the other
// lost writes, and releases the withheld streams (docs/internals/lost-writes.md).
//
// Every step looks at the store first and may be repeated, so any number of replicas can recover at
// once, and a replica can stop or lose history again at any point.

#pragma once

#include <atomic>

#include "api/control/recovery/records.h"
#include "api/control/recovery/redo.h"
#include "api/control/recovery/restore_hold.h"
#include "api/dispatch/commit.h"
#include "api/replica/store.h"
#include "engine/base/await.h"

namespace api::recovery {

// It has a thread of its own. Thread-safe.
class Recoverer {
 public:
  Recoverer(Store& store, RedoRules rules);
  ~Recoverer();
  Recoverer(const Recoverer&) = delete;
  Recoverer& operator=(const Recoverer&) = delete;

  // Returns once what the start has found was tried, or at `deadline`.
  void WaitForFirstAttempt(engine::Deadline deadline) { tried_.Wait(deadline).IgnoreError(); }
  std::uint64_t reapplied() const { return reapplied_.load(); }

 private:
  void RecoverUntilStopped();
  void TakeKept();
  bool ReplayRepairedStreams();
  absl::Status Recover();
  absl::Status AwaitRebuild();
  absl::Status CheckNothingIsLost();
  void ForgetEarlierClones(std::vector<Comparison>& comparisons);
  absl::Status WaiveIfOrdered(std::span<const Comparison> comparisons);
  absl::Status CheckSameHistory() const;
  absl::Status Write(const Proposer& propose);
  absl::StatusOr<Comparison> Compare(const KeptState& state, std::vector<engine::StreamId> streams);
  // Returns the certain denials that would change the state. With `or_conflict` it returns all
  // writes that would change it or conflict with it.
  std::vector<LostWrite> MissingWrites(const Comparison& comparison, bool or_conflict) const;
  absl::Status ReadStoreClock() {
    return Write([](const auto& /*context*/) { return engine::Proposal(); });
  }
  absl::Status RecordLosses(const std::vector<Comparison>& comparisons);
  absl::Status Reapply(const KeptState& state, Comparison comparison);
  absl::Status CommitDenials(const Comparison& comparison, std::span<const LostWrite> denials);
  absl::Status List(const KeptState& state);

  Store& store_;
  const RedoRules rules_;
  std::atomic<std::uint64_t> reapplied_ = 0;
  std::atomic<bool> is_stopping_ = false;

  // The thread owns these.
  std::vector<KeptState> pending_;  // Of the main lane. The oldest comes first.
  std::vector<engine::ViewPtr> audits_;
  int holds_ = 0;  // The main lane waits for this many releases.
  std::uint64_t compared_drops_ = 0;
  RestoreHold restore_hold_;
  // Only a start looks for an order to waive, so none can apply to a later loss.
  absl::StatusOr<std::optional<Order>> waiver_;
  bool owes_loss_;
  bool has_work_;
  bool owes_snapshot_ = false;  // It replaces the files of the states that were recovered.
  bool met_damage_ = false;
  std::map<engine::StreamId, std::string> damaged_rows_;  // At which streams have stopped.
  engine::Timestamp clock_;  // The store's, at the last write. Denials lapse by it.

  engine::Awaited<bool> tried_;
  engine::Thread thread_;
};

}  // namespace api::recovery
