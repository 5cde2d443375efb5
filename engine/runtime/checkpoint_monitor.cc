#include "engine/runtime/checkpoint_monitor.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/startup/checkpoint_writer.h"
#include "engine/state/history.h"

namespace engine::inline libhalo {
namespace {

// This is ten minutes at the default interval.
constexpr std::uint64_t kLooksPerVerification = 120;

}  // namespace

CheckpointMonitor::CheckpointMonitor(Runtime& runtime, std::vector<StreamId> streams,
                                     CheckpointOptions options, Duration lease_ttl)
    : runtime_(runtime),
      streams_(std::move(streams)),
      options_(std::move(options)),
      elector_(runtime.engine().leases(),
               {.lease = options_.lease,
                .ttl = lease_ttl,
                .on_term = std::bind_front(&Roster::AddTerm, &runtime.roster()),
                .may_lead = [this] { return HasWork(); }},
               [this](Term& term) { Lead(term); }) {
  // Catch-ups report a store that cannot be asked.
  const auto check = [this] { CheckFaults().IgnoreError(); };
  check();
  ticker_.emplace("checkpoints", options_.interval, check);
}

bool CheckpointMonitor::HasWork() const {
  const ViewPtr view = runtime_.main().follower().ViewForWriters();
  const ViewPtr audit = runtime_.audit().follower().ViewForWriters();
  const auto needs_writer = [this](const StreamView& stream) {
    return Raw(stream.position) >= options_.rows || absl::IsDataLoss(stream.health);
  };
  return view->refusal.ok() &&
         (faults_ > 0 ||
          GUARD_AGAINST("checkpoint.short-streams", looks_since_run_ > kLooksPerVerification) ||
          std::ranges::any_of(view->streams, needs_writer) ||
          std::ranges::any_of(audit->streams, needs_writer));
}

void CheckpointMonitor::Lead(Term& term) {
  const auto pause = [&](Duration time) {
    return !term.WaitUntilEnded(Deadline::After(time)) && runtime_.main().Last()->refusal.ok();
  };
  CheckpointWriter writer(runtime_.journal(), runtime_.engine().key_value(), streams_,
                          options_.rows, pause);
  do {
    if (const absl::Status status = writer.Run(); status.ok()) {
      looks_since_run_ = 0;
    } else if (!absl::IsCancelled(status)) {
      Log(Severity::kWarning, "a checkpoint was interrupted and will resume later",
          {{"why", MessageOf(status)}});
    }
  } while (pause(options_.interval));
}

// A replay would stop at a damaged row, and the denials after it would be lost with the state.
absl::Status CheckpointMonitor::CheckFaults() {
  // The first look after a run finds what that has reported.
  if (looks_since_run_++ > 0 && !HasWork()) {
    return absl::OkStatus();
  }
  const CheckpointStore store(runtime_.engine().key_value());
  ASSIGN_OR_RETURN(auto faults, store.ReadFaults(CheckpointFault::kDamagedRow));
  ASSIGN_OR_RETURN(const auto wrong, store.ReadFaults(CheckpointFault::kWrongCheckpoint));
  faults.insert(wrong.begin(), wrong.end());
  faults_ = faults.size();
  Follower& follower = runtime_.main().follower();
  for (const StreamId stream : wrong) {
    const auto is_affected = [&] {
      const ViewPtr view = follower.view();
      return view->Find(stream) != nullptr && view->Find(stream)->has_skipped_rows;
    };
    // The report may be in a restored backup, and that loss must be reported as one.
    if (is_affected()) {
      RETURN_IF_ERROR(
          ConfirmHistory(runtime_.journal(), follower, Deadline::After(std::chrono::seconds(5))));
    }
    if (GUARD_AGAINST("checkpoint.fault-reaches-all", is_affected())) {
      Log(Severity::kError, "replaying a stream whose checkpoint was wrong",
          {{"stream", follower.StreamName(stream)}});
      // This hands the state to the recovery, in case the store is restored meanwhile.
      follower.RebuildDiverged({&stream, 1});
    }
  }
  return absl::OkStatus();
}

}  // namespace engine::inline libhalo
