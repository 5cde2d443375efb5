#include "engine/store/operator_store.h"

#include <algorithm>
#include <set>

#include <absl/strings/str_format.h>

#include "engine/backend/activity.h"
#include "engine/backend/row_damage.h"
#include "engine/backend/stream_walk.h"
#include "engine/base/guard.h"
#include "engine/base/random.h"
#include "engine/store/jobs/admin.h"
#include "engine/store/jobs/job_pause.h"
#include "engine/store/jobs/parked_events.h"
#include "engine/store/jobs/stored_jobs.h"
#include "engine/store/own_streams.h"
#include "engine/store/past.h"
#include "engine/store/unique_index_writes.h"
#include "engine/store/write.h"
#include "engine/tables/table_projection.h"
#include "engine/tables/unique_indexes.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kOperatorTimeout = std::chrono::seconds(30);
// An operator's machine may be this far ahead of the store's clock.
constexpr Duration kOperatorClockSkew = std::chrono::seconds(5);
// A process that was silent for longer is not listed as running.
constexpr Duration kListedSilence = std::chrono::seconds(3);

Deadline OperatorDeadline() {
  return Deadline::After(kOperatorTimeout);
}

Declarations OwnTablesIn(const Catalogue& stored) {
  return Declarations::MakeUnchecked(OwnTables(HasReleaseStream(stored)), {});
}

// One of the library's tables, folded once.
struct FoldedTable {
  static absl::StatusOr<FoldedTable> Read(Engine& engine, const Stream& table) {
    Declarations declared = Declarations::MakeUnchecked({table}, {});
    Projections projections;
    projections.push_back(
        std::make_unique<TableProjection>(TableImage(declared.tables().front(), /*of_build=*/0)));
    Follower follower(std::move(projections));
    RETURN_IF_ERROR(follower.Replay(engine.journal(), std::nullopt, Deadline::Infinite()));
    RETURN_IF_ERROR(CheckHealthy(*follower.view()));
    return FoldedTable{std::move(declared), follower.view()};
  }

  ViewReader reader() const { return {declared, *view}; }

  Declarations declared;
  ViewPtr view;
};

absl::StatusOr<Activity> ActivityOf(Engine& engine) {
  auto* const reader = dynamic_cast<ActivityReader*>(&engine);
  if (reader == nullptr) {
    return absl::UnimplementedError("this backend does not tell who works on its store");
  }
  return reader->ReadActivity(OperatorDeadline());
}

absl::StatusOr<std::optional<Record>> NextEventIn(Journal& journal, const JobPlace& place) {
  StreamWalk walk(journal, {.stream = place.stream.id,
                            .after = {place.after.position(), place.after.digest()},
                            .last = {place.end},
                            .page_rows = 1});
  const absl::StatusOr<const Record*> next = walk.Next(OperatorDeadline());
  RETURN_IF_ERROR(WithStreamName({place.stream}, next.status()));
  return *next == nullptr ? std::nullopt : std::optional(**next);
}

// A checkpoint needs only the number and the name of a stream.
StoredCheckpoint CheckpointIn(const StoredJob& job, std::span<const JobPlace> places) {
  StoredCheckpoint stored{job.name(), {}, job.lease};
  for (const JobPlace& place : places) {
    stored.streams.push_back(EventLog(Raw(place.stream.id), place.stream.name));
  }
  return stored;
}

}  // namespace

absl::StatusOr<Catalogue> CatalogueForOperator(Catalogue stored) {
  for (const StreamSpec& own : CatalogueWithOwnLogs(OwnTablesIn(stored))) {
    const auto found = std::ranges::find(stored, own.id, &StreamSpec::id);
    if (found == stored.end() || found->name != own.name) {
      return absl::FailedPreconditionError(
          "the store shows no stream " + own.name +
          "; start the program on this release of the library first, and use its database role");
    }
    *found = own;
  }
  return stored;
}

absl::StatusOr<std::vector<StoredJob>> ListJobs(Engine& engine) {
  ASSIGN_OR_RETURN(const FoldedTable checkpoints, FoldedTable::Read(engine, CheckpointTable()));
  ASSIGN_OR_RETURN(Activity activity, ActivityOf(engine));
  return FindStoredJobs(engine, *checkpoints.view, std::move(activity), OperatorDeadline());
}

absl::StatusOr<StoredJob> FindJob(Engine& engine, const std::string& name) {
  ASSIGN_OR_RETURN(std::vector<StoredJob> jobs, ListJobs(engine));
  if (const auto job = std::ranges::find(jobs, name, &StoredJob::lease); job != jobs.end()) {
    return *job;
  }
  std::erase_if(jobs, [&name](const StoredJob& job) { return job.name() != name; });
  if (jobs.empty()) {
    return absl::NotFoundError("the store has no job " + name + "; `halo jobs` lists them");
  }
  if (jobs.size() > 1) {
    return absl::InvalidArgumentError("several jobs are called " + name + "; name one, such as " +
                                      jobs[0].lease + " or " + jobs[1].lease);
  }
  return jobs.front();
}

absl::StatusOr<std::vector<Record>> ListParked(Engine& engine, const StoredJob& job) {
  ASSIGN_OR_RETURN(const FoldedTable marks, FoldedTable::Read(engine, CheckpointTable()));
  return ParkedEvents(EventMarks(CheckpointIn(job, job.places)).Parked(marks.reader()))
      .ReadAfter({}, engine.journal(), OperatorDeadline());
}

absl::StatusOr<MergedCheckpoint> FindPlaceAt(Engine& engine, const StoredJob& job, Timestamp time) {
  ASSIGN_OR_RETURN(const Activity activity, ActivityOf(engine));
  if (time > activity.pulse.now + kOperatorClockSkew) {
    return absl::InvalidArgumentError("that time lies in the future; the store's clock says " +
                                      FormatTimestamp(activity.pulse.now));
  }
  MergedCheckpoint after;
  for (const JobPlace& place : job.places) {
    const EventLog events(Raw(place.stream.id), place.stream.name);
    ASSIGN_OR_RETURN(const Checkpoint last,
                     FindPastEnd(engine.journal(), events, place.end, time, OperatorDeadline()));
    after.Set(events.id(), last);
  }
  return after;
}

absl::StatusOr<std::vector<RecordedIndex>> ListUniqueIndexes(Engine& engine) {
  ASSIGN_OR_RETURN(const FoldedTable recorded, FoldedTable::Read(engine, UniqueIndexTable()));
  std::vector<RecordedIndex> indexes;
  const auto add = [&indexes](std::string_view table, const UniqueIndexes& of_table) {
    for (const auto& [name, is_in_force] : of_table) {
      indexes.push_back({std::string(table), name, is_in_force});
    }
  };
  recorded.reader().ForEach(UniqueIndexTable(), "", add);
  return indexes;
}

absl::StatusOr<ReleaseReport> ListReleases(Engine& engine) {
  Releases row;
  if (HasReleaseStream(engine.journal().catalogue())) {
    ASSIGN_OR_RETURN(const FoldedTable releases, FoldedTable::Read(engine, ReleaseTable()));
    row = releases.reader().Get(ReleaseTable(), kReleasesKey);
  }
  ASSIGN_OR_RETURN(Activity activity, ActivityOf(engine));
  Roster roster;
  roster.SetHeard({.pulse = std::move(activity.pulse),
                   .self = "",
                   .at = SystemClock().SinceBoot(),
                   .patience = kListedSilence});
  const std::optional<Peers> peers = Peers::Of(roster);
  if (!peers) {
    return absl::UnavailableError("the heartbeats that were read are outdated already");
  }
  return ReleaseReport{row, peers->RunningSince(peers->now())};
}

absl::StatusOr<OperatorStore> OperatorStore::Open(std::shared_ptr<Engine> engine) {
  Declarations declared = OwnTablesIn(engine->journal().catalogue());
  auto core = std::make_shared<StoreCore>(std::move(engine), std::move(declared), StoreOptions());
  RuntimeSetup setup = core->MakeSetup();
  setup.options.heartbeat.replica =
      std::string(kCommandPrefix) + NewUuidV7(SystemClock().Now(), SystemRandom());
  RETURN_IF_ERROR(core->StartRuntime(std::move(setup)));
  return OperatorStore(std::move(core));
}

absl::StatusOr<bool> OperatorStore::SetPaused(const StoredJob& job, bool is_paused) {
  const std::set<std::string> names(job.pause_names.begin(), job.pause_names.end());
  const auto set = [&](ViewReader& state) {
    return state.Decide([&] {
      Changes changes;
      for (const std::string& name : names) {
        const std::string key = PauseKeyOf(name);
        // A subscriber's lease has no row, so that each row outlasts a change of its streams.
        const bool needs_row = is_paused && (name != job.lease || names.size() == 1);
        if (needs_row != (state.Find(CheckpointTable(), key) != nullptr)) {
          changes.push_back(needs_row ? CheckpointTable().Put(key, Checkpoint().ToString())
                                      : CheckpointTable().Remove(key));
        }
      }
      return changes;
    });
  };
  ASSIGN_OR_RETURN(const WriteResult result, CommitWrite(*core_, set, {}));
  return result.has_changes;
}

absl::StatusOr<Record> OperatorStore::SkipEvent(const StoredJob& job, const JobPlace& place,
                                                Position event) {
  Journal& journal = core_->runtime().journal();
  ASSIGN_OR_RETURN(const std::optional<Record> next, NextEventIn(journal, place));
  for (const JobPlace& other : job.places) {
    ASSIGN_OR_RETURN(const std::optional<Record> rival, NextEventIn(journal, other));
    if (next && rival && next->position == event &&
        GUARD_AGAINST("operator.skips-first-event", rival->tx < next->tx)) {
      return absl::FailedPreconditionError(
          absl::StrFormat("the next event of the job %s is event %d of %s", job.lease,
                          Raw(rival->position), other.stream.name));
    }
  }
  ASSIGN_OR_RETURN(const Checkpoint before,
                   CommitSkip(*core_, CheckpointIn(job, {&place, 1}), place.after,
                              next ? &*next : nullptr, event));
  ASSIGN_OR_RETURN(const std::optional<Record> skipped,
                   NextEventIn(journal, {place.stream, before, event}));
  if (!skipped) {
    return absl::DataLossError("the skipped event lies beyond the end of its stream");
  }
  return *skipped;
}

absl::StatusOr<std::uint64_t> OperatorStore::RetryParked(const StoredJob& job) {
  return CommitRetry(*core_, CheckpointIn(job, job.places));
}

absl::StatusOr<MergedCheckpoint> OperatorStore::ResetJob(const StoredJob& job,
                                                         const MergedCheckpoint& after) {
  return CommitReset(*core_, CheckpointIn(job, job.places), after);
}

absl::StatusOr<bool> OperatorStore::DropUniqueIndex(const std::string& table,
                                                    const std::string& name) {
  return engine::DropUniqueIndex(*core_, table, name);
}

absl::StatusOr<std::uint32_t> OperatorStore::RetireReleasesBefore(std::uint32_t release) {
  return engine::RetireReleasesBefore(*core_, release);
}

}  // namespace engine::inline libhalo
