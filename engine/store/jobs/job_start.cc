#include "engine/store/jobs/job_start.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/store/import_end.h"
#include "engine/store/jobs/retried_work.h"
#include "engine/store/jobs/unhandled_events.h"
#include "engine/store/own_streams.h"
#include "engine/store/past.h"
#include "engine/store/write.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {

absl::StatusOr<JobStart> JobStart::Make(StoreCore& core, const StoredCheckpoint& stored,
                                        const JobOptions& options) {
  JobStart start(core, stored, options);
  if (options.former_name == stored.job) {
    return absl::InvalidArgumentError("a job's former_name must differ from its name");
  }
  if (!options.former_name.empty()) {
    ASSIGN_OR_RETURN(start.former_, CheckpointOfJob(core, options.former_name, stored.streams));
  }
  if (options.starts_at_end) {
    RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
    RETURN_IF_ERROR(start.StartAtEnd());
  } else if (const ViewPtr view = core.runtime().main().Last();
             start.renaming_.TakesPausedPlace(ViewReader(core.declared(), *view))) {
    RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
    RETURN_IF_ERROR(start.TakePlace({}));
  }
  for (const std::string& key : stored.Keys()) {
    core.jobs().NoteStarted(key);
  }
  return start;
}

absl::Status JobStart::StartAtEnd() {
  // A former job that has started and never committed still has all its events to handle.
  std::set<StreamId> unhandled;
  for (const Stream& stream : former_ ? stored_.streams : std::vector<Stream>()) {
    ASSIGN_OR_RETURN(const std::optional<Entry> mark,
                     core_->runtime().engine().key_value().Get(StartMarkOf(former_->KeyOf(stream)),
                                                               core_->NewDeadline()));
    if (mark) {
      unhandled.insert(stream.id());
    }
  }
  ASSIGN_OR_RETURN(const ImportEnd imported,
                   ImportEnd::Read(core_->runtime().engine().key_value(), core_->NewDeadline()));
  const auto begin = [&](ViewReader& state) {
    skips_through_ = state.view().at;
    RETURN_IF_ERROR(state.Decide([&] { return renaming_.TakePlace(state); }));
    return stored_.PutUnlessSet(state, [&](const Stream& one) {
      return unhandled.contains(one.id()) ? imported.streams.Of(one.id()) : state.End(one);
    });
  };
  return CommitWrite(*core_, begin, {}).status();
}

absl::Status JobStart::TakePlace(const WriteOptions& options) const {
  const auto move = [this](ViewReader& state) {
    return state.Decide([&] { return renaming_.TakePlace(state); });
  };
  return CommitWrite(*core_, move, options).status();
}

absl::StatusOr<bool> JobStart::Prepare(const View& view, const Term& term) {
  const WriteOptions fenced = {.fence = term.fence(), .timeout = kJobWriteTimeout};
  const ViewReader seen(core_->declared(), view);
  if (!GUARD("library.takes-former-place", renaming_.TakePlace(seen).empty())) {
    RETURN_IF_ERROR(TakePlace(fenced));
    return true;
  }
  RETURN_IF_ERROR(renaming_.CheckHasPlace(seen));
  if (stored_.IsSet(seen)) {
    return false;
  }
  if (!starts_at_end_) {
    return StartAfterImport(seen, fenced);
  }
  RETURN_IF_ERROR(StartAgain(view, fenced));
  return true;
}

absl::StatusOr<bool> JobStart::StartAfterImport(const Reader& seen, const WriteOptions& fenced) {
  ASSIGN_OR_RETURN(const ImportEnd imported, ImportEnd::Read(core_->runtime().engine().key_value(),
                                                             Deadline::After(kJobWriteTimeout)));
  RETURN_IF_ERROR(Mark(seen, imported.streams));
  const auto start_in = [&](const Stream& one) { return imported.streams.Of(one.id()); };
  if (std::ranges::all_of(stored_.streams,
                          [&](const Stream& one) { return start_in(one) == Checkpoint(); })) {
    return false;
  }
  const auto begin = [&](ViewReader& state) { return stored_.PutUnlessSet(state, start_in); };
  RETURN_IF_ERROR(CommitWrite(*core_, begin, fenced).status());
  return true;
}

// A restore has taken the job's checkpoint. The events that have come since must not be skipped.
absl::Status JobStart::StartAgain(const View& view, const WriteOptions& fenced) const {
  MergedCheckpoint start;
  for (const Stream& stream : stored_.streams) {
    ASSIGN_OR_RETURN(const Checkpoint end, FindPastEnd(core_->runtime().journal(), stream,
                                                       view.Find(stream.id())->position,
                                                       skips_through_, core_->NewDeadline()));
    start.Set(stream.id(), end);
  }
  const auto begin = [&](ViewReader& state) {
    return HistoriesOf(stored_.streams, state.view()) == HistoriesOf(stored_.streams, view)
               ? stored_.PutUnlessSet(state, [&](const Stream& one) { return start.Of(one.id()); })
               : absl::OkStatus();
  };
  return CommitWrite(*core_, begin, fenced).status();
}

// A job that was renamed without its former name repeats all its work, so the log tells of that.
absl::Status JobStart::Mark(const Reader& state, const MergedCheckpoint& imported) {
  if (has_marked_) {
    return absl::OkStatus();
  }
  const bool is_first = !std::exchange(has_logged_, true);
  for (const Stream& stream : stored_.streams) {
    const std::string key = stored_.KeyOf(stream);
    const std::uint64_t end = Raw(state.End(stream).position());
    if (const std::uint64_t start = Raw(imported.Of(stream.id()).position());
        is_first && end > start && state.Find(CheckpointTable(), key) == nullptr) {
      Log(Severity::kInfo, "a new job begins with the events that exist",
          {{"job", stored_.job}, {"stream", stream.name()}, {"events", end - start}});
    }
    RETURN_IF_ERROR(core_->runtime().engine().key_value().Put(StartMarkOf(key), "", std::nullopt,
                                                              Deadline::After(kJobWriteTimeout)));
  }
  has_marked_ = true;
  return absl::OkStatus();
}

}  // namespace engine::inline libhalo
