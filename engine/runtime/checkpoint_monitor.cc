#include "engine/runtime/checkpoint_monitor.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/history.h"
#include "engine/runtime/checkpoint_writer.h"

namespace engine {

CheckpointMonitor::CheckpointMonitor(Runtime& runtime, std::vector<StreamId> streams,
                                     CheckpointOptions options, Duration lease_ttl)
    : runtime_(runtime),
      streams_(std::move(streams)),
      options_(std::move(options)),
      // Catch-ups report a store that cannot be asked.
      ticker_("checkpoints", options_.interval, [this] { ReplayFaultyStreams().IgnoreError(); }),
      elector_(runtime.engine().leases(),
               {.lease = options_.lease,
                .ttl = lease_ttl,
                .on_term = std::bind_front(&Roster::AddTerm, &runtime.roster()),
                .may_lead = [this] { return HasWork(); }},
               [this](Term& term) { Lead(term); }) {}

bool CheckpointMonitor::HasWork() const {
  const ViewPtr view = runtime_.main().follower().ViewForWriters();
  return view->refusal.ok() && std::ranges::any_of(view->streams, [&](const StreamView& stream) {
           return std::ranges::count(streams_, stream.stream) > 0 &&
                  (Raw(stream.position) >= options_.rows || faults_ > 0 ||
                   absl::IsDataLoss(stream.health));
         });
}

void CheckpointMonitor::Lead(Term& term) {
  const auto pause = [&](Duration time) {
    return !term.WaitUntilEnded(Deadline::After(time)) && runtime_.main().Last()->refusal.ok();
  };
  CheckpointWriter writer(runtime_.journal(), runtime_.engine().key_value(), streams_,
                          options_.rows, pause);
  do {
    if (const absl::Status status = writer.Run(); !status.ok() && !absl::IsCancelled(status)) {
      Log(Severity::kWarning, "a checkpoint was interrupted and will resume later",
          {{"why", MessageOf(status)}});
    }
  } while (pause(options_.interval));
}

absl::Status CheckpointMonitor::ReplayFaultyStreams() {
  if (!HasWork()) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const std::set<StreamId> faults,
                   CheckpointStore(runtime_.engine().key_value()).ReadFaults());
  faults_ = faults.size();
  Follower& follower = runtime_.main().follower();
  for (const StreamId stream : faults) {
    const auto is_affected = [&] {
      const ViewPtr view = follower.view();
      return view->Find(stream) != nullptr && view->Find(stream)->has_skipped_rows;
    };
    // The report may be in a restored backup, and then the recovery needs the present state.
    if (is_affected()) {
      RETURN_IF_ERROR(
          ConfirmHistory(runtime_.journal(), follower, Deadline::After(std::chrono::seconds(5))));
    }
    if (GUARD_AGAINST("checkpoint.fault-reaches-all", is_affected())) {
      Log(Severity::kError, "replaying a stream whose verification has failed",
          {{"stream", follower.StreamName(stream)}});
      follower.Rebuild({&stream, 1}, absl::DataLossError("its verification has failed"));
    }
  }
  return absl::OkStatus();
}

}  // namespace engine
