// The calls that read, move and remove the checkpoint of a job, in whichever process that runs.

#include "engine/store/jobs/admin.h"

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/store/fetch.h"
#include "engine/store/jobs/event_marks.h"
#include "engine/store/jobs/job_pause.h"
#include "engine/store/jobs/renaming.h"
#include "engine/store/own_streams.h"
#include "engine/store/subscription.h"
#include "engine/store/write.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

// Returns the keys of a job's checkpoints that are not stored, and that no process has started
// with.
absl::StatusOr<std::vector<std::string>> UnknownKeysOf(StoreCore& core,
                                                       const StoredCheckpoint& stored) {
  const Deadline deadline = core.NewDeadline();
  ASSIGN_OR_RETURN(const Fetched latest, FetchAndWait(core, {core.runtime().main(), deadline}));
  const auto& checkpoints = TableImage::In(*latest.view, CheckpointTable()).rows_in_memory();
  std::vector<std::string> unknown;
  for (const std::string& key : stored.Keys()) {
    if (FindRowIn(checkpoints, key) != nullptr || core.jobs().WasStarted(key)) {
      continue;
    }
    ASSIGN_OR_RETURN(const std::optional<Entry> mark,
                     core.runtime().engine().key_value().Get(StartMarkOf(key), deadline));
    if (!mark) {
      unknown.push_back(key);
    }
  }
  return unknown;
}

// A job that has lost its checkpoint would repeat all its work. No job of this store can start
// until the result is destroyed.
absl::StatusOr<JobList::Claim> CheckNotRunning(StoreCore& core, const StoredCheckpoint& stored) {
  absl::Status is_running = absl::FailedPreconditionError(
      "the job " + stored.lease + " still runs; end it in all processes first");
  const absl::StatusOr<JobList::Claim> claim = core.jobs().ClaimNames(stored.Keys());
  if (!claim.ok()) {
    return is_running;
  }
  // A paused job has no leader, so its lease does not tell whether a process still has it.
  ASSIGN_OR_RETURN(const Fetched latest,
                   FetchAndWait(core, {core.runtime().main(), core.NewDeadline()}));
  if (GUARD_AGAINST("library.keeps-paused-job",
                    JobPause(stored.lease, stored.Keys()).HoldsIn(*latest.view))) {
    return absl::FailedPreconditionError(
        "the job " + stored.lease + " is paused; end it in all processes, and resume it first");
  }
  Leases& leases = core.runtime().engine().leases();
  Fence term{stored.lease, kRemoverOfJob, 0};
  ASSIGN_OR_RETURN(
      const LeaseAnswer answer,
      leases.Acquire(term.lease, term.holder, core.options().lease_ttl, core.NewDeadline()));
  if (!answer.held) {
    return is_running;
  }
  term.token = answer.token;
  RETURN_IF_ERROR(leases.Release(term, core.NewDeadline()));
  return *claim;
}

absl::Status UnknownJobError(const std::string& key) {
  return absl::NotFoundError("the store has no job " + key +
                             "; check its name and streams, or start it first");
}

absl::StatusOr<StoredCheckpoint> CheckpointOfKnownJob(StoreCore& core, const std::string& name,
                                                      std::vector<Stream> events) {
  ASSIGN_OR_RETURN(auto stored, CheckpointOfJob(core, name, std::move(events)));
  ASSIGN_OR_RETURN(const std::vector<std::string> unknown, UnknownKeysOf(core, stored));
  if (!unknown.empty()) {
    return UnknownJobError(unknown.front());
  }
  return stored;
}

}  // namespace

absl::StatusOr<Checkpoint> CommitSkip(StoreCore& core, const StoredCheckpoint& stored,
                                      Checkpoint before, const Record* next, Position event) {
  const Stream& events = stored.streams.front();
  // The search is too long for the function of a write.
  ASSIGN_OR_RETURN(const Fetched latest,
                   FetchAndWait(core, {core.runtime().main(), core.NewDeadline()}));
  const std::string mark =
      EventMarks(stored).FindParked(ViewReader(core.declared(), *latest.view), events, event);
  Checkpoint skipped = before;
  const auto skip = [&](ViewReader& state) {
    const Checkpoint present = stored.Get(state).Of(events.id());
    const Checkpoint* parked = mark.empty() ? nullptr : state.Find(CheckpointTable(), mark);
    const bool is_next = next != nullptr && GUARD("library.skips-named-event",
                                                  present == before && next->position == event);
    if (parked != nullptr) {
      skipped = *parked;
      RETURN_IF_ERROR(state.Decide([&] { return Changes{CheckpointTable().Remove(mark)}; }));
    } else if (!is_next) {
      return absl::FailedPreconditionError(absl::StrFormat(
          "event %d is neither parked nor waiting next; the job %s has handled the events up to %d",
          Raw(event), stored.lease, Raw(present.position())));
    }
    return is_next ? stored.Put(state, CheckpointOfOne(events, Checkpoint::After(*next)))
                   : absl::OkStatus();
  };
  RETURN_IF_ERROR(CommitWrite(core, skip, {}).status());
  return skipped;
}

absl::StatusOr<std::uint64_t> CommitRetry(StoreCore& core, const StoredCheckpoint& stored) {
  const EventMarks marks(stored);
  std::uint64_t parked = 0;
  const auto begin = [&](ViewReader& state) {
    parked = marks.CountParked(state);
    return state.Decide([&] { return parked == 0 ? Changes() : marks.BeginRetry(); });
  };
  RETURN_IF_ERROR(CommitWrite(core, begin, {}).status());
  return parked;
}

absl::StatusOr<MergedCheckpoint> CommitReset(StoreCore& core, const StoredCheckpoint& stored,
                                             const MergedCheckpoint& after) {
  MergedCheckpoint before;
  const auto reset = [&](ViewReader& state) {
    before = stored.Get(state);
    RETURN_IF_ERROR(state.Decide([&] { return EventMarks(stored).ForgetSent(state); }));
    return stored.Put(state, after);
  };
  RETURN_IF_ERROR(CommitWrite(core, reset, {}).status());
  return before;
}

absl::StatusOr<Checkpoint> Store::JobCheckpoint(const std::string& name, const Stream& events) {
  return core_->RunAsOneCall("JobCheckpoint", [&]() -> absl::StatusOr<Checkpoint> {
    ASSIGN_OR_RETURN(const auto stored, CheckpointOfKnownJob(*core_, name, {events}));
    return Read(CheckpointTable(), stored.KeyOf(events));
  });
}

absl::Status Store::SkipEvent(const std::string& name, const Stream& events, Position event) {
  return core_->RunAsOneCall("SkipEvent", [&]() -> absl::Status {
    RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
    ASSIGN_OR_RETURN(const auto stored, CheckpointOfKnownJob(*core_, name, {events}));
    ASSIGN_OR_RETURN(const Checkpoint before, Read(CheckpointTable(), stored.KeyOf(events)));
    ASSIGN_OR_RETURN(const std::vector<Record> next, Subscribe(events, before).Next());
    return CommitSkip(*core_, stored, before, next.empty() ? nullptr : &next.front(), event)
        .status();
  });
}

absl::StatusOr<std::uint64_t> Store::RetryParked(const std::string& name,
                                                 std::vector<Stream> events) {
  return core_->RunAsOneCall("RetryParked", [&]() -> absl::StatusOr<std::uint64_t> {
    RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
    ASSIGN_OR_RETURN(const auto stored, CheckpointOfKnownJob(*core_, name, std::move(events)));
    return CommitRetry(*core_, stored);
  });
}

absl::Status Store::ResetJob(const std::string& name, const Stream& events, Checkpoint after) {
  return ResetJob(name, std::vector{events}, CheckpointOfOne(events, after));
}

absl::Status Store::ResetJob(const std::string& name, std::vector<Stream> events,
                             const MergedCheckpoint& after) {
  return core_->RunAsOneCall("ResetJob", [&]() -> absl::Status {
    RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
    ASSIGN_OR_RETURN(const auto stored, CheckpointOfKnownJob(*core_, name, std::move(events)));
    RETURN_IF_ERROR(Subscribe(stored.streams, after).Next().status());
    return CommitReset(*core_, stored, after).status();
  });
}

absl::Status Store::RemoveJob(const std::string& name, std::vector<Stream> events) {
  return core_->RunAsOneCall("RemoveJob", [&]() -> absl::Status {
    RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
    ASSIGN_OR_RETURN(const auto stored, CheckpointOfJob(*core_, name, std::move(events)));
    ASSIGN_OR_RETURN(const std::vector<std::string> unknown, UnknownKeysOf(*core_, stored));
    if (unknown.size() == stored.streams.size()) {
      return UnknownJobError(stored.lease);
    }
    ASSIGN_OR_RETURN(const JobList::Claim claim, CheckNotRunning(*core_, stored));
    for (const std::string& key : stored.Keys()) {
      RETURN_IF_ERROR(
          core_->runtime().engine().key_value().Delete(StartMarkOf(key), core_->NewDeadline()));
      core_->jobs().ForgetStarted(key);
    }
    const auto remove = [&](ViewReader& state) {
      return state.Decide([&] { return RemoveCheckpoints(state, stored); });
    };
    for (WriteResult written; written.has_changes;) {
      ASSIGN_OR_RETURN(written, CommitWrite(*core_, remove, {}));
    }
    return ShareJobStatus(core_->runtime().engine().key_value(), stored.lease, absl::OkStatus());
  });
}

}  // namespace engine::inline libhalo
